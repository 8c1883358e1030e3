lint = find_program('lint.py')
test('lint finds planted violations', lint, args: '--self-test', suite: 'lint')
test('the house is in shape', lint, args: meson.project_source_root(), suite: 'lint')
test('nobody but the simulator has planted bugs', find_program('planted.py'),
  args: [meson.project_build_root(), kvnode, kvcli, kvbench, kvcheck, kvsim], suite: 'lint')
test('generated files are current', find_program('../../tools/generate'), args: '--check',
  env: {'CXX': ' '.join(cpp.cmd_array())}, suite: 'lint', timeout: 120)
test('a question or a typo starts no build', find_program('typed'), suite: 'lint')
test('libraries go where Debian has them', find_program('library_directory'), suite: ['lint', 'deep'], timeout: 300)

# On the source files that are newer than these linters.
newer = find_program('newer.py')
foreach linter : ['clang-format', 'flake8', 'mypy']
  test(linter, newer, args: [meson.project_source_root(), linter, meson.project_build_root()],
    suite: ['lint', 'deep'], timeout: 300)
endforeach
# With the system tests, which leave the processor much of their time. What has passed once is not read again.
test('clang-tidy', newer, args: [meson.project_source_root(), 'clang-tidy', meson.project_build_root()],
  suite: ['system', 'deep'], timeout: 1800)

test('man pages', find_program('man_pages'), args: pages, suite: 'lint')
