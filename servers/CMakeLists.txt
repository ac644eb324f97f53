# Supervises stock database servers, wherever they run.
hexad_library(hexad_servers DIRECTORIES . LINK hexad_control hexad_endpoint)
