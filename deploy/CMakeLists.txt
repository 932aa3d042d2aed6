# SPDX-License-Identifier: Apache-2.0
# What `make install` installs (component program), and what the Debian package has besides (component service).
include(GNUInstallDirs)

# generated(FILE DESTINATION argument...): installs what `tessera argument...` prints.
function(generated file destination)
  add_custom_command(OUTPUT ${file} COMMAND tessera ${ARGN} > ${file} DEPENDS tessera)
  target_sources(tessera_generated PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/${file})
  install(FILES ${CMAKE_CURRENT_BINARY_DIR}/${file} DESTINATION ${destination} COMPONENT program)
endfunction()

add_custom_target(tessera_generated ALL)
generated(tessera.1 ${CMAKE_INSTALL_MANDIR}/man1 help -o man)
generated(_tessera ${CMAKE_INSTALL_DATADIR}/zsh/vendor-completions completion zsh)
generated(tessera.fish ${CMAKE_INSTALL_DATADIR}/fish/vendor_completions.d completion fish)
generated(tessera.bash ${CMAKE_INSTALL_DATADIR}/bash-completion/completions completion bash)

install(TARGETS tessera COMPONENT program)
# Under this name kubectl finds the program as a plugin.
file(CREATE_LINK tessera ${CMAKE_CURRENT_BINARY_DIR}/kubectl-tessera SYMBOLIC)
install(FILES ${CMAKE_CURRENT_BINARY_DIR}/kubectl-tessera DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT program)
install(DIRECTORY chart DESTINATION ${CMAKE_INSTALL_DATADIR}/tessera COMPONENT program)
install(DIRECTORY ../examples DESTINATION ${CMAKE_INSTALL_DATADIR}/tessera USE_SOURCE_PERMISSIONS COMPONENT program)
install(DIRECTORY ../docs/ DESTINATION ${CMAKE_INSTALL_DOCDIR} COMPONENT program)
install(FILES ../LICENSE DESTINATION ${CMAKE_INSTALL_DOCDIR} RENAME copyright COMPONENT program)

install(FILES systemd/tessera.service DESTINATION /lib/systemd/system COMPONENT service EXCLUDE_FROM_ALL)
install(FILES systemd/tessera.conf DESTINATION lib/sysusers.d COMPONENT service EXCLUDE_FROM_ALL)
install(FILES debian/config.yaml DESTINATION /etc/tessera COMPONENT service EXCLUDE_FROM_ALL)

set(CPACK_GENERATOR DEB)
set(CPACK_COMPONENTS_ALL program service)
set(CPACK_COMPONENTS_GROUPING ALL_COMPONENTS_IN_ONE)
set(CPACK_DEB_COMPONENT_INSTALL ON)
set(CPACK_STRIP_FILES ON)
set(CPACK_PACKAGE_CONTACT "The Tessera authors")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "topology-aware gang scheduler for GPU clusters")
set(CPACK_PACKAGE_DESCRIPTION "Tessera decides where all pods of a job run together, and explains why a job waits.")
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_SECTION admin)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_DEPENDS passwd)
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
foreach(file conffiles postinst prerm)
  list(APPEND CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA ${CMAKE_CURRENT_SOURCE_DIR}/debian/${file})
endforeach()
include(CPack)
