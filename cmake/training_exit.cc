// Only the preset `training` links this file. A broker ends by _Exit, which would not write its counts.
extern "C" {

void __gcov_dump();
[[noreturn]] void __real__Exit(int code);

[[noreturn]] void __wrap__Exit(int code) {
  __gcov_dump();
  __real__Exit(code);
}
}
