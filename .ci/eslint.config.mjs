// SPDX-License-Identifier: Apache-2.0
// ESLint's recommended rules, and rules that keep text from becoming markup or code. tsc finds undefined names.
import { realpathSync } from "node:fs";
import { createRequire } from "node:module";

const { builtinRules } = createRequire(realpathSync(process.argv[1]))("../lib/unsupported-api.js");
const recommended = [...builtinRules].filter(([, rule]) => rule.meta.docs.recommended).map(([name]) => [name, "error"]);
const markup = ["innerHTML", "outerHTML", "insertAdjacentHTML", "write"].map((property) => ({ property }));

export default [{
  rules: {
    ...Object.fromEntries(recommended),
    "no-undef": "off",
    "no-restricted-properties": ["error", ...markup],
    "no-eval": "error",
    "no-implied-eval": "error",
    "no-shadow": "error",
    "eqeqeq": "error",
    "prefer-const": "error",
  },
}];
