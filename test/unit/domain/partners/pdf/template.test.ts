/** PDF templates by mail domain and language. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { effectiveTemplate } from '#domain/partners/pdf/effective-template.ts';
import { standardTemplate } from '#domain/partners/pdf/standard-texts.ts';
import { fillText } from '#domain/partners/pdf/template.ts';
import { EMPTY_TEMPLATE, templateSchema } from '#domain/partners/pdf/template-record.ts';

const standard = standardTemplate('Lake Clinic', 'de');

describe('a template', () => {
  it('is the default if nothing was changed', () => {
    assert.deepEqual(effectiveTemplate(EMPTY_TEMPLATE, 'de', 'Lake Clinic'), standard);
  });

  it('applies the overrides for its language, and keeps the other texts', () => {
    const record = templateSchema.parse({
      company: 'Clinic',
      accent: '#aa0000',
      texts: { de: { coverTitle: 'Own' } },
    });
    const template = effectiveTemplate(record, 'de', 'Lake Clinic');
    assert.equal(template.company, 'Clinic');
    assert.equal(template.accent, '#aa0000');
    assert.deepEqual(template.texts, { ...standard.texts, coverTitle: 'Own' });
    assert.deepEqual(effectiveTemplate(record, 'fr', '').texts, standardTemplate('', 'fr').texts);
  });

  it('takes the footer from another language if its own has none', () => {
    const record = templateSchema.parse({ texts: { de: { footer: 'HRB 1' }, nl: { footer: 'KvK 2' } } });
    assert.equal(effectiveTemplate(record, 'en', '').texts.footer, 'HRB 1');
    assert.equal(effectiveTemplate(record, 'nl', '').texts.footer, 'KvK 2');
  });

  it('expands known placeholders once, and inserts values as plain text', () => {
    const values = {
      company: '{sender}',
      sender: '{subject}',
      recipient: '',
      subject: '$&',
      date: '',
      until: '',
    };
    assert.equal(
      fillText('{company} {sender} {subject} {other} {', values),
      '{sender} {subject} $& {other} {',
    );
  });
});
