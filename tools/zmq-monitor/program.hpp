// The body of main(). It is compiled with the other parts, because a unit of its own would repeat their
// headers.
#pragma once

namespace processhub::monitor::program {

int main(int argc, char** argv);

}  // namespace processhub::monitor::program
