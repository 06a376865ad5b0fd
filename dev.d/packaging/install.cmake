# Additional steps of `cmake --install`. They run at install time, because --prefix and DESTDIR are not known before.
set(here ${CMAKE_CURRENT_LIST_DIR})
set(bindir ${CMAKE_INSTALL_PREFIX}/bin)
set(sysconfdir ${CMAKE_INSTALL_PREFIX}/etc)
if(CMAKE_INSTALL_PREFIX STREQUAL "/usr")
  set(sysconfdir /etc)
endif()

# Keeps settings that may have been changed.
if(EXISTS $ENV{DESTDIR}${sysconfdir}/barnabas/server.properties)
  message(STATUS "Keeping: $ENV{DESTDIR}${sysconfdir}/barnabas/server.properties")
else()
  file(INSTALL ${here}/server.properties DESTINATION ${sysconfdir}/barnabas)
endif()

set(share ${CMAKE_INSTALL_PREFIX}/share)
file(INSTALL ${here}/barnabas.1 DESTINATION ${share}/man/man1)
file(INSTALL ${here}/completions/barnabas.bash DESTINATION ${share}/bash-completion/completions RENAME barnabas)
file(INSTALL ${here}/completions/barnabas.zsh DESTINATION ${share}/zsh/site-functions RENAME _barnabas)
file(INSTALL ${here}/completions/barnabas.fish DESTINATION ${share}/fish/vendor_completions.d)
file(INSTALL ${here}/sysusers.conf DESTINATION ${CMAKE_INSTALL_PREFIX}/lib/sysusers.d RENAME barnabas.conf)

set(unit $ENV{DESTDIR}${CMAKE_INSTALL_PREFIX}/lib/systemd/system/barnabas.service)
message(STATUS "Installing: ${unit}")
configure_file(${here}/barnabas.service.in ${unit} @ONLY)
