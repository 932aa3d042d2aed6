// SPDX-License-Identifier: Apache-2.0
// Reads from the server with the token of this tab.

export const TOKEN = "tessera-token";

/** @type {(path: string) => Promise<Response>} */
export function get(path) {
  const token = sessionStorage.getItem(TOKEN);
  return fetch(path, { headers: token ? { Authorization: `Bearer ${token}` } : {} });
}
