#include "tools/zmq-monitor/program.hpp"

int main(int argc, char** argv) { return processhub::monitor::program::main(argc, argv); }
