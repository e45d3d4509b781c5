#include "tools/hubctl/program.hpp"

int main(int argc, char** argv) { return processhub::hubctl::program::main(argc, argv); }
