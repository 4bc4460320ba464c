/** The texts of the page: each language has every text, with the same places to fill, and every text that is asked for is there. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import { pathToFileURL } from 'node:url';
import { resultText } from '#node/admin/features/policy/rules/result-text.ts';
import { PROCESS_NAMES } from '#node/host/supervisor/process-table.ts';
import { adminTexts } from '../../support/admin-texts.ts';
import { formsWritten } from '../../support/domain/forms-written.ts';

type Texts = { readonly [key: string]: string | Texts };

function flat(texts: Texts, prefix = ''): Map<string, string> {
  const all = new Map<string, string>();
  for (const [key, value] of Object.entries(texts)) {
    if (typeof value === 'string') all.set(prefix + key, value);
    else for (const [inner, text] of flat(value, `${prefix}${key}.`)) all.set(inner, text);
  }
  return all;
}

const read = (language: string): Map<string, string> => flat(adminTexts(language));
const placesOf = (text: string): string[] => [...text.matchAll(/\{\{(\w+)\}\}/g)].map((m) => m[1]!).sort();

const english = read('en');

/** What stands in the reasons of domain/policy/plan.ts, by its expression there; all others are methods. */
const PLACES: Readonly<Record<string, string>> = {
  direction: 'outgoing',
  what: 'signed',
  'mail.author': 'anna@example.org',
  'action.otherwise': 'clear',
  'action.timeStamp': 'required',
  'form.signForm': 'opaque',
};

/** The texts in single quotes or backquotes that follow `before` in a source file. */
function writtenIn(file: string, before: RegExp): string[] {
  const pattern = new RegExp(`${before.source}(?:'([^']+)'|\`([^\`]+)\`)`, 'g');
  return [...readFileSync(file, 'utf8').matchAll(pattern)].map((match) => match[1] ?? match[2]!);
}

describe('the texts of the page', () => {
  for (const language of ['de', 'nl']) {
    it(`are all there in ${language}, with the same places to fill`, () => {
      const texts = read(language);
      assert.deepEqual([...texts.keys()].sort(), [...english.keys()].sort());
      for (const [key, text] of texts) assert.deepEqual(placesOf(text), placesOf(english.get(key)!), key);
    });
  }

  it('are there for every key that a page names', () => {
    const missing: string[] = [];
    for (const file of globSync('admin-ui/src/**/*.{ts,tsx}')) {
      for (const match of readFileSync(file, 'utf8').matchAll(/\bt\(\s*'([^']+)'/g)) {
        const key = match[1]!;
        if (!english.has(key) && !english.has(`${key}_other`)) missing.push(`${file}: ${key}`);
      }
    }
    assert.deepEqual(missing, []);
  });

  it('are there for every process', () => {
    for (const name of PROCESS_NAMES)
      for (const key of [`process.${name}`, `processDoes.${name}`]) assert.ok(english.has(key), key);
  });

  it('are there for every event that the page Log can show', async () => {
    const missing = (await formsWritten())
      .map(({ kind }) => kind)
      .filter((kind) => !english.has(`event.${kind}`));
    assert.deepEqual(missing, []);
  });

  it('are there for every reason that the rules give for a decision', async () => {
    const { reasonWords } = await import(pathToFileURL('admin-ui/src/components/reason-words.ts').href);
    const unknown: string[] = [];
    const t = (key: string, otherwise: unknown): string => {
      if (!english.has(key)) unknown.push(key);
      return english.get(key) ?? String(otherwise);
    };
    const whyNot = [
      ...writtenIn('domain/mail/author.ts', /byNobody\(/),
      ...writtenIn('domain/partners/pdf/pdf-facts.ts', /return /),
      ...writtenIn('domain/partners/webmail/webmail-facts.ts', /(?:return|\?) /),
      ...writtenIn('node/pki/keyring/encryption-keys.ts', /why: /),
      ...writtenIn('domain/pki/certificates/certificate-selection.ts', /return /).map(
        (unfit) => `0123456789abcdef ${unfit}`,
      ),
    ];
    const reasons = ['plan.ts', 'plan-keys.ts'].flatMap((file) =>
      writtenIn(`domain/policy/${file}`, /reasons\.push\(/),
    );
    assert.ok(whyNot.length >= 15 && reasons.length >= 14, 'this test sees nothing');
    const fill = (reason: string, why: string): string =>
      reason.replace(/\$\{([^}]+)\}/g, (_, place: string) =>
        /impossible|whyNotOurs/.test(place) ? why : (PLACES[place] ?? 'smime'),
      );
    for (const reason of new Set(reasons.flatMap((one) => whyNot.map((why) => fill(one, why))))) {
      if (reasonWords(reason, t) === reason) unknown.push(reason);
    }
    assert.deepEqual(unknown, []);
  });

  it('are there for every result of a dry run', async () => {
    const { resultWords } = await import(pathToFileURL('admin-ui/src/pages/policy/result-words.ts').href);
    const t = (key: string, otherwise: unknown): string => english.get(key) ?? `?${key} ${String(otherwise)}`;
    const copies = [null, 'smime', 'openpgp', 'pdf', 'webmail'].flatMap((encrypt) =>
      [null, 'smime', 'openpgp'].flatMap((sign) => [
        { untouched: false, decrypt: false, protection: { encrypt, sign } },
        { untouched: false, decrypt: true, protection: { encrypt, sign } },
      ]),
    );
    const untouched = { untouched: true, decrypt: false, protection: { encrypt: null, sign: null } };
    const ends = [
      { kind: 'deleted' },
      { kind: 'hold', reason: 'held by rule' },
      { kind: 'back-to-sender', failure: 'recipient-key-missing' },
    ];
    const plans = [
      ...[...copies, untouched].map((copy) => ({ end: { kind: 'relayed' }, copies: [copy] })),
      ...ends.map((end) => ({ end, copies: [] })),
    ];
    for (const plan of plans) {
      const result = resultText(plan as never);
      const words: string = resultWords(result, t);
      assert.ok(words !== result && !words.includes('?'), `${result}: ${words}`);
    }
  });
});
