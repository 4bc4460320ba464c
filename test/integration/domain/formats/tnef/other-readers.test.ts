/** Other programs accept the `winmail.dat` files that the tests write as Outlook's. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { writeTnef } from '#test/support/domain/formats/tnef/tnef-file.ts';

const RTF = String.raw`{\rtf1\ansi\deff0{\fonttbl{\f0\fswiss Arial;}}\pard\plain\f0\fs20 One letter, and one letter more, and one more.\par}`;

it('tnef and ytnef read files, names and compressed rich text as they were written', () => {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-tnef-'));
  try {
    const file = join(folder, 'winmail.dat');
    const files = [
      { title: 'LIST~1.PDF', longName: 'The list of prices.pdf', content: Buffer.from('%PDF the list') },
      { title: 'photo.jpg', contentId: 'p@1', mediaType: 'image/jpeg', content: Buffer.from('a photo') },
    ];
    writeFileSync(file, writeTnef({ subject: 'Prices', rtf: Buffer.from(RTF), files }));
    const extractWith = (program: string, args: readonly string[]): Map<string, string> => {
      const out = mkdtempSync(join(folder, program));
      execFileSync(program, [...args, out, file], { stdio: 'ignore' });
      return new Map(readdirSync(out).map((name) => [name, readFileSync(join(out, name), 'latin1')]));
    };
    const byTnef = extractWith('tnef', ['--save-body', '--unix-paths', '-C']);
    assert.equal(
      byTnef.get('The list of prices.pdf') ?? byTnef.get('The%20list%20of%20prices.pdf'),
      '%PDF the list',
    );
    assert.equal(byTnef.get('message.rtf'), RTF);
    const byYtnef = extractWith('ytnef', ['-F', '-f']);
    assert.equal(byYtnef.get('photo.jpg'), 'a photo');
    assert.equal([...byYtnef].find(([name]) => name.endsWith('.rtf'))?.[1], RTF);
  } finally {
    rmSync(folder, { recursive: true });
  }
});
