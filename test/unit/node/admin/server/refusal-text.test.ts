/** A refusal has one English text for the API and the CLI, and a code from which the admin UI shows it in its own language. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { it } from 'node:test';
import { createInstance } from 'i18next';
import { catalogueEntries } from '#domain/kernel/text/message.ts';
import { ACT_ON_MESSAGE } from '#node/admin/features/mail/queue/queue-protocol.ts';
import { requireValidRuleSet } from '#node/admin/features/policy/rules/valid-rule-set.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { refusal } from '#node/admin/server/api/decider-refusals.ts';
import { joinTexts, quotedText, type RefusalText, refusalText } from '#node/admin/server/api/refusal-text.ts';
import { clusterRefusalError } from '#node/cluster/administration/cluster-error.ts';
import { describeObstacle, findUpgradeObstacles } from '#node/host/upgrade/gateway-facts.ts';
import { adminTexts } from '#test/support/admin-texts.ts';
import { reasonText } from '../../../../../admin-ui/src/api/reasons.ts';

const t = await createInstance().init({
  lng: 'de',
  nsSeparator: false,
  resources: { de: { translation: adminTexts('de') } },
});

/** The English and the German text, with the code as it arrives in a response. */
const bothTexts = ({ message, messageCode }: RefusalText): string[] => [
  message,
  reasonText(JSON.parse(JSON.stringify(messageCode)), message, t),
];

const placeholders = (text: string): string[] => [...new Set(text.match(/(?<=\{\{)\w+(?=\}\})/g))].sort();

it('fills in the parameters, and does not expand a placeholder inside a parameter', () => {
  const error = new AdminRefusal('unknown', 'operators.unknownRole', {
    role: '{{roles}}',
    roles: ['a', 'b'],
  });
  assert.deepEqual(bothTexts(error), [
    'Unknown role {{roles}}. Available roles: a, b.',
    'Unbekannte Rolle {{roles}}. Verfügbare Rollen: a, b.',
  ]);
});

it('translates a refusal inside another, and quotes any other error', () => {
  const wrap = (cause: Error) => bothTexts(refusalText('cluster.created', { cause }));
  assert.deepEqual(wrap(refusal('no-draft')), [
    'The cluster is created. There is no draft.',
    'Der Cluster wurde erstellt. Es gibt keinen Entwurf.',
  ]);
  assert.deepEqual(wrap(new Error('EACCES')), [
    'The cluster is created. EACCES',
    'Der Cluster wurde erstellt. EACCES',
  ]);
  assert.deepEqual(bothTexts(joinTexts([quotedText('550 no'), refusalText('dkim.record.missing')])), [
    '550 no; no record found',
    '550 no; kein Eintrag gefunden',
  ]);
});

it("translates a decider's refusal, also one that another process reports as text", () => {
  assert.deepEqual(bothTexts(refusal('not-a-ca')), ['not a ca.', 'Dies ist keine CA.']);
  assert.deepEqual(bothTexts(quotedText(clusterRefusalError('last-gateway').message)), [
    'The cluster cannot continue without this gateway.',
    'Ohne dieses Gateway kann der Cluster nicht weiterarbeiten.',
  ]);
});

it('does not translate a parameter that happens to equal a catalogue text', () => {
  const [, german] = bothTexts(refusalText('operators.noRole', { role: 'none' }));
  assert.equal(german, 'Die Rolle none existiert nicht.');
});

it('joins thousands of texts, as for a file in which every entry is damaged', () => {
  const names = Array.from({ length: 20_000 }, (_, index) => `entry ${index}`);
  assert.deepEqual(bothTexts(joinTexts(names.map(quotedText))), [names.join('; '), names.join('; ')]);
});

it('translates the error in a rule set, and names its rule', () => {
  const rule = { name: '$t(x)', when: { direction: 'outgoing' }, passes: [{ actions: [{ do: 'nothing' }] }] };
  assert.throws(
    () => requireValidRuleSet({ version: 1, rules: [rule, rule] }),
    (error) => {
      const [english, german] = bothTexts(error);
      assert.equal(error.code, 'UNPROCESSABLE_CONTENT');
      assert.equal(english, "Rule '$t(x)', rules.1.name: the name '$t(x)' is used twice");
      assert.match(german, /^Regel „\$t\(x\)“, rules\.1\.name: der Name /);
      return true;
    },
  );
});

it("translates another gateway's refusal, and quotes it if its code is missing, malformed or unknown", () => {
  const { message, messageCode } = refusalText('cluster.created', { cause: refusal('no-draft') });
  const textsForCode = (code: unknown) =>
    bothTexts(quotedText(ACT_ON_MESSAGE.result.parse({ refused: 'unknown', message, messageCode: code })));
  assert.deepEqual(textsForCode(messageCode), [
    message,
    'Der Cluster wurde erstellt. Es gibt keinen Entwurf.',
  ]);
  for (const code of [undefined, { code: 'a', params: { b: null } }, { code: 'refused.later' }])
    assert.deepEqual(textsForCode(code), [message, message]);
});

it('translates the obstacles to an upgrade', () => {
  const members = [{ name: 'gw-2', role: 'voter', alive: false, facts: null }];
  const [obstacle] = findUpgradeObstacles({ members, pendingOperation: '' });
  assert.deepEqual(bothTexts({ message: describeObstacle(obstacle), messageCode: obstacle }), [
    'gw-2 is not responding',
    'gw-2 antwortet nicht',
  ]);
});

it('declares exactly the placeholders of each text in refusal-facts.ts', () => {
  const source = readFileSync('node/admin/server/api/refusal-facts.ts', 'utf8');
  const declared = [...source.matchAll(/'([\w.-]+)': \{([^}]*)\}/g)].map(([, code, facts]) => [
    code,
    facts.match(/\w+(?=:)/g).sort(),
  ]);
  const needed = catalogueEntries(adminTexts('en').refused)
    .map(([code, text]) => [code, placeholders(text)])
    .filter(([, names]) => names.length > 0);
  assert.deepEqual(Object.fromEntries(declared), Object.fromEntries(needed));
});

it('has no two validation messages with the same text, because the server looks up their codes by text', () => {
  const texts = Object.values(adminTexts('en').invalid);
  assert.equal(new Set(texts).size, texts.length);
});
