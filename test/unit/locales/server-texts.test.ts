/** The catalogues of server texts agree across languages. The admin UI's catalogues, in `admin/`, have their own test. */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { LANGUAGES, type Language } from '#domain/kernel/language.ts';
import type { Catalogue } from '#domain/kernel/text/message.ts';

/** French is not a language of the admin UI or the CLI, so its folder has exactly the catalogues that need every language. */
const FILES = readdirSync('locales/fr').filter((name) => name.endsWith('.json'));

const getEntries = (catalogue: Catalogue, prefix = ''): [key: string, text: string][] =>
  Object.entries(catalogue).flatMap(([key, value]) =>
    typeof value === 'string' ? [[prefix + key, value]] : getEntries(value, `${prefix}${key}.`),
  );

const readCatalogue = (language: Language, file: string) =>
  getEntries(JSON.parse(readFileSync(`locales/${language}/${file}`, 'utf8')));

/** PDF templates use `{name}`, as administrators write it; all other texts use `{{name}}`. */
function placeholdersByKey(language: Language, file: string): Record<string, string[]> {
  const placeholder = file === 'pdf.json' ? /\{+\w+\}+/g : /\{\{\w+\}\}/g;
  return Object.fromEntries(
    readCatalogue(language, file).map(([key, text]) => [key, [...new Set(text.match(placeholder))].sort()]),
  );
}

describe('the catalogues of server texts', () => {
  it('are found', () => assert.ok(FILES.includes('notices.json')));

  for (const file of FILES) {
    it(`${file} has the same keys and placeholders in every language, and no empty text`, () => {
      for (const language of LANGUAGES) {
        assert.deepEqual(placeholdersByKey(language, file), placeholdersByKey('en', file), language);
        for (const [key, text] of readCatalogue(language, file))
          assert.notEqual(text.trim(), '', `${language}: ${key}`);
      }
    });
  }
});

describe('an SMS', () => {
  /** The default alphabet of 3GPP TS 23.038. Any other character shortens a segment from 160 characters to 70. */
  const GSM_ALPHABET = /^[\n !-?@-Z_a-z£¥§¡¿èéùìòÇØøÅåÆæßÉÄÖÑÜäöñüà]*$/;
  const name = 'n'.repeat(60);
  const values = {
    code: '12345678',
    minutes: '10',
    password: '1'.repeat(25),
    sender: name,
    organisation: name,
  };

  for (const language of LANGUAGES) {
    it(`fits one segment with a long name, in ${language}`, () => {
      const texts = readCatalogue(language, 'notices.json').filter(([key]) =>
        /^sms\.password\.|^(?:signIn|code\.\w+)\.sms$/.test(key),
      );
      assert.ok(texts.length >= 4);
      for (const [key, template] of texts) {
        const text = template.replace(/\{\{(\w+)\}\}/g, (_, word: keyof typeof values) => values[word]);
        assert.match(text, GSM_ALPHABET, key);
        assert.ok(text.length <= 160, `${key}: ${text.length} characters`);
      }
    });
  }
});
