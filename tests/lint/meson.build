# They need no compiled program, so they begin before all others.
at_once = {'suite': 'lint', 'priority': 10, 'timeout': 300}
lint = find_program('lint.py')
test('lint finds planted violations', lint, args: '--self-test', kwargs: at_once)
test('the house is in shape', lint, args: meson.project_source_root(), kwargs: at_once)
test('a question or a typo starts no build', find_program('typed'), kwargs: at_once)
test('every suite and module can be selected', find_program('suites.py'), args: meson.project_build_root(), kwargs: at_once)
test('generated files are current', find_program('../../tools/generate'), args: '--check',
  env: {'CXX': ' '.join(cpp.cmd_array())}, kwargs: at_once + {'suite': ['lint', 'protocol']})
test('libraries go where Debian has them', find_program('library_directory'), suite: ['lint', 'deep'], timeout: 300)

# On the source files that are newer than these linters.
newer = find_program('newer.py')
foreach linter : ['clang-format', 'flake8', 'mypy', 'biome', 'tsc']
  test(linter, newer, args: [meson.project_source_root(), linter, meson.project_build_root()], kwargs: at_once)
endforeach
# What has passed once is not read again.
test('clang-tidy', newer, args: [meson.project_source_root(), 'clang-tidy', meson.project_build_root()],
  suite: ['tidy', 'deep', 'required'], priority: 1, timeout: 1800)

# These examine the built programs, which the suite `lint` does not wait for.
test('nobody but the simulator has planted bugs', find_program('planted.py'),
  args: [meson.project_build_root(), kvnode, kvcli, kvbench, kvcheck, kvsim], suite: 'system')
test('no wait follows the wall clock', find_program('monotonic_waits'), args: [kvnode, kvcli], suite: 'system')
test('man pages', find_program('man_pages'), args: pages, suite: 'system')
