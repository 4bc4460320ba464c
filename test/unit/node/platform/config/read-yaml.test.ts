/** Hand-written YAML that would silently lose a value. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { readYaml } from '#node/platform/config/read-yaml.ts';

it('refuses an unquoted colour, but not a comment', () => {
  for (const rest of ['', '\npage: a4\n'])
    assert.deepEqual(readYaml(`company: Kern\naccent: #0b4f8a${rest}`), {
      problems: [{ line: 2, key: 'accent', message: 'a value that begins with # must be quoted: "#0b4f8a"' }],
    });
  for (const text of ['accent: # none yet', 'accent: "#0b4f8a" #ffffff'])
    assert.ok('value' in readYaml(text), text);
});

it('names a tab in the indentation, on whichever line it is', () => {
  const lines = [
    'a:',
    '  b:',
    '    - c: 1',
    '      # note',
    '',
    '      d: x',
    '    - c: 2',
    '  e: 3',
    'f:',
    '  g: 4',
  ];
  for (const [index, line] of lines.entries()) {
    if (!/^ +[^ #]/.test(line)) continue;
    for (const indent of [/^ +/, /^ {2}/, / {2}(?=\S)/]) {
      const text = lines.with(index, line.replace(indent, '\t')).join('\n');
      const problems = [{ line: index + 1, message: 'a tab cannot indent a line: use spaces' }];
      assert.deepEqual(readYaml(text), { problems }, JSON.stringify(text));
    }
  }
});

it('does not blame a tab in a block of text, or before a comment, for another mistake', () => {
  assert.deepEqual(readYaml('\t# note\ntext: |\n  a\n  \tb\nc: 1\nc: 2\n'), {
    problems: [{ line: 6, message: 'duplicate key; keys must be unique' }],
  });
});
