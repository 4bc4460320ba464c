/** Everything that a comment or a page refers to must exist. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { openReferences, readRepository } from './references.ts';

const repository = readRepository();

describe('comments, test titles and pages', () => {
  it('have no broken references', () => {
    const broken = [...repository.texts].flatMap(([file, text]) => openReferences(file, text, repository));
    assert.deepEqual(broken, []);
  });

  /** Made-up references that must each be detected. They are test data, not references of this file. */
  const BROKEN_REFERENCES: Readonly<Record<string, string>> = {
    'a file': 'see `node/mail/receive/gone.ts`',
    'a page': 'as plans.md says',
    'a folder': 'all of `node/nowhere/`',
    'a heading behind a link': '[rules](docs/guides/rules.md#who-sings)',
    'a heading by its name': 'as described (docs/guides/rules.md,\n * Who sings)',
    'a row of a list': 'hardened (threat 20)',
    'an issue number': 'fixed with issue #7',
    'a section number without a standard': 'as §5.4 requires',
    'an id without its title': 'two of them (K9)',
  };
  for (const [what, text] of Object.entries(BROKEN_REFERENCES))
    it(`are reported when they refer to ${what} that does not exist`, () => {
      assert.equal(
        openReferences('README.md', `# Made up\n${text.replace('\n * ', ' ')}\n`, repository).length,
        1,
      );
      assert.equal(
        openReferences('made-up.ts', `const a = 1;\n/**\n * ${text}\n */\n`, repository).length,
        1,
      );
      assert.deepEqual(openReferences('made-up.ts', `const a = ${JSON.stringify(text)};\n`, repository), []);
    });

  it('may refer to things that exist', () => {
    const text =
      'RFC 5322 §3.4, `node/main.ts`, [rules](docs/guides/rules.md#change-the-rules) (docs/guides/rules.md, Change the rules)';
    assert.deepEqual(openReferences('README.md', text, repository), []);
  });
});
