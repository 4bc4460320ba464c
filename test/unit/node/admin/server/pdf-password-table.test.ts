/** Tables of PDF passwords and of domains, as spreadsheets save them. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import {
  matchDomains,
  parseDomainTable,
  parsePasswordTable,
} from '#node/admin/features/pki/imports/file-table.ts';
import { parsePdfPasswordTable } from '#node/admin/features/pki/imports/pdf-password-table.ts';
import { seededRandom } from '#test/support/fault/seeded-random.ts';

const parseRows = (text: string): string[] =>
  parsePdfPasswordTable(Buffer.from(text)).map((row) => row.problem || `${row.recipient} ${row.password}`);

it('finds the columns by their headings, below a title, or by position', () => {
  assert.deepEqual(parseRows('\ufeffExport;;\r\nKennwort;Name;E-Mail\r\n007,x;Pat;Pat@P.example\r\n;;\r\n'), [
    'pat@p.example 007,x',
  ]);
  assert.deepEqual(parseRows('Pat <pat@p.example>\tsecret\n'), ['pat@p.example secret']);
});

it('reads tables that Excel saved as Windows-1252, and marks the passwords that depend on it', () => {
  const ansi = (text: string): Buffer => Buffer.from(text, 'latin1');
  const text = 'Empfänger;Kennwort\r\na@p.example;Grüße\x80\r\nb@p.example;secret\r\n';
  assert.deepEqual(
    parsePdfPasswordTable(ansi(text)).map(({ password, hasGuessedEncoding }) => ({
      password,
      hasGuessedEncoding,
    })),
    [
      { password: 'Grüße€', hasGuessedEncoding: true },
      { password: 'secret', hasGuessedEncoding: false },
    ],
  );
  assert.deepEqual(parsePasswordTable(ansi('müller.p12;Grüße'))('Müller.p12'), ['Grüße']);
  assert.deepEqual(
    [...parseDomainTable(ansi('Datei;Domäne\r\nä.cer;a.example'))],
    [['ä.cer', ['a.example']]],
  );
  assert.throws(() => parsePdfPasswordTable(Buffer.concat([Buffer.from('ü'), ansi(text)])), /not UTF-8/);
});

it('rejects a table whose password column is uncertain', () => {
  for (const text of ['pat@p.example,Pat,secret', 'email,password,pin\npat@p.example,a,b'])
    assert.throws(() => parseRows(text), /needs a heading/);
});

it('rejects rows that would give the recipient a password they do not know, without repeating it', () => {
  const rows = {
    'a@p.example;4,82139E+24': /spreadsheet/,
    'b@p.example;#NAME?': /spreadsheet/,
    'c@p.example; secret': /space/,
    'd@p.example;': /empty/,
    'e@p.example;sec;ret': /too many columns/,
    [`f@p.example;$2b$10$${'x'.repeat(53)}`]: /hash/,
    'secret;g@p.example': /not an email address/,
    'h@p.example;secret': /Line 10 has a different/,
    'H@p.example;other secret': /Line 9 has a different/,
  };
  const problems = parseRows(`recipient;password\n${Object.keys(rows).join('\n')}`);
  for (const [index, expected] of Object.values(rows).entries())
    assert.match(problems[index] ?? '', expected);
  assert.doesNotMatch(problems.join(), /secret/);
});

it('reads any quoted password exactly', () => {
  const random = seededRandom(7);
  const pick = (text: string): string => text[Math.floor(random() * text.length)]!;
  for (let round = 0; round < 300; round++) {
    const separator = pick(',;\t');
    const password = `a${Array.from({ length: 8 }, () => pick(',; "\'\\ü0=@')).join('')}z`;
    const text = `recipient${separator}password\r\npat@p.example${separator}"${password.replaceAll('"', '""')}"\r\n`;
    assert.deepEqual(parseRows(text), [`pat@p.example ${password}`]);
  }
});

it('finds the domains of a file, and reports lines that match no file or several', () => {
  const text =
    'Domain;File\r\nA.example, @b.example;Our.p12\r\nc.example;typo.cer\r\nd.example;key.cer\r\ne.example;e\\key.cer';
  const { byFile, problems } = matchDomains(parseDomainTable(Buffer.from(text)), [
    'keys/our.P12',
    'd/key.cer',
    'e/key.cer',
  ]);
  assert.deepEqual(Object.fromEntries(byFile), {
    'keys/our.P12': ['a.example', 'b.example'],
    'e/key.cer': ['e.example'],
  });
  assert.deepEqual(
    problems.map(({ name }) => name),
    ['typo.cer', 'key.cer'],
  );
  assert.throws(() => parseDomainTable(Buffer.from('bob.cer,bob@c.example')), /Line 1 /);
});
