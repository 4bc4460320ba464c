/** A user-maintained table that maps files to their passwords. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { parsePasswordTable } from '#node/admin/features/pki/imports/file-table.ts';

const findPasswords = (text: string, file: string): string[] => parsePasswordTable(Buffer.from(text))(file);

it('finds a file by its name, however it is written', () => {
  const text = 'file;password\r\nStaff\\B\u00dcRO.p12;one\r\nanna.p12;two\n';
  assert.deepEqual(findPasswords(text, 'staff/bu\u0308ro.p12'), ['one']);
  assert.deepEqual(findPasswords(text, 'old/Anna.P12'), ['two']);
  assert.deepEqual(findPasswords(text, 'eve.p12'), []);
  assert.deepEqual(parsePasswordTable(new Uint8Array())('anna.p12'), []);
});

it('finds the password column, and also tries the password without surrounding spaces', () => {
  assert.deepEqual(findPasswords('Passwort,Datei\ngeheim,anna.p12\n', 'anna.p12'), ['geheim']);
  assert.deepEqual(findPasswords('anna.p12, geheim\n', 'anna.p12'), [' geheim', 'geheim']);
  assert.deepEqual(findPasswords('anna.p12,"a,b;c"\n', 'anna.p12'), ['a,b;c']);
});
