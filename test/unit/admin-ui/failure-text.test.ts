/** The reason that the admin UI shows for a stopped message. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { createInstance } from 'i18next';
import texts from '#locales/de/admin/reasons.json' with { type: 'json' };
import { failureText } from '../../../admin-ui/src/pages/messages/failure-text.ts';

it('translates a failure code and keeps the details after it, and leaves other text unchanged', async () => {
  const t = await createInstance().init({ lng: 'de', resources: { de: { translation: texts } } });
  assert.equal(failureText('virus-found: Test.Sig', t), 'Virus gefunden: Test.Sig');
  assert.equal(failureText('spam', t), 'als Spam eingestuft');
  for (const text of ['', 'ward: ask first', '250 2.0.0 Ok: queued'])
    assert.equal(failureText(text, t), text);
});
