/** The admin UI translates the server's validation errors by their codes. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { pathToFileURL } from 'node:url';
import { createInstance } from 'i18next';
import { z } from 'zod';
import { readRuleSource } from '#node/admin/features/policy/rules/rule-source.ts';
import { textFileInput } from '#node/admin/server/api/file-input.ts';
import { toInvalidField } from '#node/admin/server/api/invalid-field.ts';
import { reason, singleLineString } from '#node/admin/server/api/text-input.ts';
import { trustedCasInput } from '#node/admin/server/api/trusted-authorities.ts';
import { adminTexts } from '#test/support/admin-texts.ts';
import { problemText } from '../../../admin-ui/src/api/reasons.ts';

const t = await createInstance().init({
  lng: 'de',
  nsSeparator: false,
  resources: { de: { translation: adminTexts('de') } },
  interpolation: { escapeValue: false },
});

function textsFor(...rules: object[]): string[] {
  const passes = [{ actions: [{ do: 'nothing' }] }];
  const source = JSON.stringify({
    version: 1,
    commands: {},
    rules: rules.map((rule) => ({ passes, ...rule })),
  });
  const { problems, doubts } = readRuleSource(source, { attributes: {}, groups: [] } as never);
  return [...problems, ...doubts].map((problem) => problemText(problem, t));
}

it('translates errors and warnings about a rule set', () => {
  const when = { direction: 'outgoing' };
  assert.deepEqual(textsFor({ name: '', when }), ['ein Pflichtfeld ist leer']);
  assert.deepEqual(textsFor({ name: 'A', when }, { name: 'A', when: { sender: 'list:board' } }), [
    'der Name „A“ ist doppelt vergeben',
    'unbekannte Liste „board“',
  ]);
  assert.deepEqual(
    textsFor(
      { name: 'A', when },
      { name: 'B', when: { all: [when, { group: { of: 'sender', is: 'HR' } }] } },
    ),
    [
      'kein Benutzer gehört zu einer Gruppe, die zu „HR“ passt',
      'diese Regel wird nie erreicht: Die vorherige Regel „A“ greift immer zuerst',
    ],
  );
});

it('translates the errors of a field', async () => {
  const { invalidText } = await import(pathToFileURL('admin-ui/src/api/invalid-text.ts').href);
  const textFor = (schema: z.ZodType, value: unknown): string =>
    invalidText(toInvalidField(schema.safeParse(value).error!.issues[0]!), t);
  assert.equal(textFor(reason, 'a'), 'Geben Sie einen Grund mit mindestens 3 Zeichen ein.');
  assert.equal(textFor(singleLineString(9), 'a\nb'), 'Zeilenumbrüche und Steuerzeichen sind nicht erlaubt.');
  assert.equal(textFor(z.number().max(65_535), 70_000), 'Der Höchstwert ist 65535.');
  assert.equal(textFor(z.number().positive(), 0), 'Der Wert muss größer als 0 sein.');
  assert.equal(textFor(z.int(), 1.5), 'Geben Sie eine ganze Zahl ein.');
  assert.equal(textFor(z.array(z.string()).min(1), []), 'Mindestens 1 Eintrag ist erforderlich.');
  assert.equal(textFor(trustedCasInput, 'a'), 'CA-Zertifikate im PEM-Format');
  assert.equal(textFor(textFileInput(2048), 'a'.repeat(2049)), 'die Datei ist größer als 2 KB');
  assert.equal(textFor(z.string().regex(/a/, 'a text with an a'), 'b'), 'a text with an a');
});
