# A program that writes to a volume, built with an installed Hexad (cmake --install, or the Debian package).
cmake_minimum_required(VERSION 3.25)
project(guest_book LANGUAGES C CXX)
find_package(hexad 0.1 REQUIRED) # or any later release
add_executable(guest_book guest_book.cc)
target_link_libraries(guest_book PRIVATE hexad::engine)
