/** The admin UI translates the server's English notes on keys by recognising their wording. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { it } from 'node:test';
import { createInstance } from 'i18next';
import { ownKeyNote } from '#node/admin/features/pki/certificates/import-notes.ts';
import { noteText } from '../../../admin-ui/src/pages/certificates/note-text.ts';

const catalogue = (language: string): { keyNote: Record<string, string> } =>
  JSON.parse(readFileSync(`locales/${language}/admin/key-notes.json`, 'utf8'));

it('translates each sentence of a note and keeps its values', async () => {
  const t = await createInstance().init({
    lng: 'de',
    resources: { de: { translation: catalogue('de') } },
    interpolation: { escapeValue: false },
  });
  const note = ownKeyNote({
    sign: { can: false, why: 'ended', atMs: 0 },
    encrypt: { can: true },
  } as Parameters<typeof ownKeyNote>[0]);
  assert.equal(
    noteText(`${note} Unknown.`, t),
    'Kann entschlüsseln, aber nicht signieren. Der Signaturschlüssel ist am 1970-01-01 abgelaufen. Unknown.',
  );
  assert.equal(noteText('the token lacks CKM_ECDSA', t), 'das Token unterstützt CKM_ECDSA nicht');
});

it('has the wording that the server uses', () => {
  const source = globSync('node/admin/features/pki/{certificates,hsm-keys}/*.ts')
    .map((file) => readFileSync(file, 'utf8'))
    .join();
  const variable = /\{\{\w+\}\}|(?<=for )(?:signatures|encryption)|a message|a directory|this gateway/;
  const parts = Object.values(catalogue('en').keyNote).flatMap((text) => text.split(variable));
  assert.deepEqual(
    parts.filter((part) => !source.includes(part)),
    [],
  );
});
