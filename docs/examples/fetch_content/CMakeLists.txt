# A program that reads a volume, built with a Hexad that CMake fetches from a Git repository and compiles.
cmake_minimum_required(VERSION 3.25)
project(page_at LANGUAGES C CXX)
set(HEXAD_REPOSITORY "" CACHE STRING "URL of Hexad's Git repository; file:///home/me/hexad for one on this machine")
set(HEXAD_COMMIT main CACHE STRING "branch, tag or commit")

include(FetchContent)
FetchContent_Declare(hexad GIT_REPOSITORY ${HEXAD_REPOSITORY} GIT_TAG ${HEXAD_COMMIT})
FetchContent_MakeAvailable(hexad)

add_executable(page_at page_at.cc)
target_link_libraries(page_at PRIVATE hexad::engine)
