/** The admin UI translates the notes on keys by their codes, and those of a saved report by their wording. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { createInstance } from 'i18next';
import {
  errorNote,
  joinNotes,
  keyNote,
  namedNote,
  ownKeyNote,
} from '#node/admin/features/pki/certificates/import-notes.ts';
import { refusal } from '#node/admin/server/api/decider-refusals.ts';
import { adminTexts } from '#test/support/admin-texts.ts';
import { noteText } from '../../../admin-ui/src/pages/certificates/note-text.ts';

const t = await createInstance().init({
  lng: 'de',
  resources: { de: { translation: adminTexts('de') } },
  interpolation: { escapeValue: false },
});

const expired = ownKeyNote({
  sign: { isUsable: false, reason: 'expired', atMs: 0 },
  encrypt: { isUsable: true },
});
const GERMAN =
  'Kann entschlüsseln, aber nicht signieren. Der Signaturschlüssel ist am 1970-01-01 abgelaufen.';

it('translates a note by its code, whatever its English text is', () => {
  assert.equal(expired.note, 'It can decrypt but not sign. Its key for signatures expired on 1970-01-01.');
  const { noteCode } = joinNotes(namedNote('jo@example.org', errorNote(refusal('not-a-ca'))), expired);
  assert.equal(noteText({ note: 'Reworded.', noteCode }, t), `jo@example.org: Dies ist keine CA. ${GERMAN}`);
});

it('translates each known sentence of a saved note and keeps its values', () => {
  assert.equal(noteText({ note: `${expired.note} Unknown.` }, t), `${GERMAN} Unknown.`);
  const { note } = keyNote('missingMechanism', { mechanism: 'CKM_ECDSA' });
  assert.equal(noteText({ note }, t), 'das Token unterstützt CKM_ECDSA nicht');
});
