/** What the configuration check reports, and what it must not. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  type ConfigurationFacts,
  checkConfiguration,
  type ServerProblem,
} from '#domain/admin/configuration-check/configuration-check.ts';
import { DEFAULT_PDF_POLICY } from '#domain/partners/pdf/pdf-policy.ts';
import { type RuleSet, ruleSetSchema } from '#domain/policy/rules/rule-set.ts';
import { DEFAULT_RULE_SET } from '#domain/policy/templates/default-rule-set.ts';
import { withDemoRules } from '#domain/policy/templates/demo-rules.ts';
import {
  ruleChoicesSchema,
  ruleSetFromChoices,
  WITHOUT_KEY_CHOICES,
} from '#domain/policy/templates/rule-set-choices.ts';

const CLINIC = { domain: 'clinic.de', hasPublicCa: { author: false, domain: false } };
const WORKING: ConfigurationFacts = {
  isDemo: false,
  organisation: null,
  domains: [CLINIC],
  webmailServers: 1,
  webmailUrl: 'https://secure.clinic.de',
  hasSmsProvider: true,
  pdf: DEFAULT_PDF_POLICY,
  hasVisitorPages: false,
  demoData: [],
  unroutedDomains: [],
  findServerProblems: () => [],
};
const OUTGOING = { direction: 'outgoing' };
const LOOPBACK = 'https://127.0.0.1:8445/';
const SIGN = { do: 'sign' };

const encrypt = (methods: string[], more: object = {}) => ({
  do: 'encrypt',
  methods,
  otherwise: 'back-to-sender',
  ...more,
});
const rule = (actions: object[], more: object = {}) => ({
  name: 'Patients',
  when: OUTGOING,
  passes: [{ actions }],
  ...more,
});
const ruleSet = (...rules: object[]): RuleSet => ruleSetSchema.parse({ version: 1, rules });
const pdfPolicy = (fields: Partial<ConfigurationFacts['pdf']>) => ({
  pdf: { ...DEFAULT_PDF_POLICY, ...fields },
});

const WEBMAIL = ruleSet(rule([encrypt(['smime', 'webmail'])]));
const PDF = ruleSet(rule([encrypt(['smime', 'pdf'])]));

const check = (rules: RuleSet, changes: Partial<ConfigurationFacts> = {}) =>
  checkConfiguration(rules, { ...WORKING, ...changes });
const findingCodes = (rules: RuleSet, changes: Partial<ConfigurationFacts> = {}): string[] =>
  check(rules, changes).map(({ code, facts }) => [code, facts.context].filter(Boolean).join(' '));

describe('a method that cannot work', () => {
  const noServer = { webmailServers: 0 };

  it('is not reported on a working gateway, or for the default rules on a bare one', () => {
    assert.deepEqual(findingCodes(WEBMAIL), []);
    assert.deepEqual(
      findingCodes(DEFAULT_RULE_SET, { ...noServer, webmailUrl: null, hasSmsProvider: false }),
      [],
    );
  });

  it('is reported with its cause, in demo mode too, until the cause is removed', () => {
    assert.deepEqual(findingCodes(WEBMAIL, noServer), ['webmail-no-server bounce']);
    assert.deepEqual(findingCodes(WEBMAIL, { ...noServer, isDemo: true }), ['webmail-no-server bounce']);
    assert.deepEqual(findingCodes(WEBMAIL, { webmailUrl: null }), ['webmail-no-url bounce']);
    assert.deepEqual(findingCodes(WEBMAIL), []);
  });

  it('is reported with the effect on the message, such as quarantine or a fallback method', () => {
    const linkFiles = (otherwise: string) => ({ do: 'linkFiles', above: 10, otherwise });
    const actions = {
      hold: encrypt(['webmail'], { otherwise: 'hold' }),
      clear: encrypt(['webmail'], { otherwise: 'clear' }),
      fallback: encrypt(['webmail', 'pdf']),
      attached: linkFiles('in-the-mail'),
      filesBounce: linkFiles('back-to-sender'),
      filesHold: linkFiles('hold'),
    };
    for (const [effect, action] of Object.entries(actions))
      assert.deepEqual(findingCodes(ruleSet(rule([action])), noServer), [`webmail-no-server ${effect}`]);
  });

  it('is reported once for all affected rules, with their names and organisation', () => {
    const rules = ['A', 'B', 'C', 'D', 'E'].map((name) => rule([encrypt(['webmail'])], { name }));
    const findings = check(ruleSet(...rules), { ...noServer, organisation: 'lab' });
    assert.deepEqual(
      findings.map(({ facts }) => facts.rules),
      ['A; B; C (+2) (lab)'],
    );
  });

  it('is not reported for a rule that never uses it', () => {
    const webmail = [encrypt(['webmail'])];
    const unused = [
      rule(webmail, { disabled: true }),
      rule(webmail, { monitor: true }),
      rule(webmail, { when: { all: [OUTGOING, { possible: 'webmail' }] } }),
      rule(webmail, { when: { all: [OUTGOING, { webmailAccount: true }] } }),
      rule([encrypt(['smime', 'webmail'])], { when: { possible: 'smime' } }),
      rule([encrypt(['pdf', 'webmail'])]),
    ];
    for (const testedRule of unused)
      assert.deepEqual(
        findingCodes(ruleSet(testedRule), { ...noServer, webmailUrl: LOOPBACK }),
        [],
        JSON.stringify(testedRule),
      );
  });

  it('is reported for a sign-in by SMS without a provider, even if the webmail server is missing too', () => {
    const bySms = (method: string, ...signIn: string[]) => ruleSet(rule([encrypt([method], { signIn })]));
    const noSms = { hasSmsProvider: false };
    assert.deepEqual(findingCodes(bySms('webmail', 'sms')), []);
    assert.deepEqual(findingCodes(bySms('webmail', 'email'), noSms), []);
    assert.deepEqual(findingCodes(bySms('webmail', 'sms'), noSms), ['sms-no-provider bounce']);
    assert.deepEqual(findingCodes(bySms('webmail', 'sms', 'email'), noSms), ['sms-no-provider signIn']);
    assert.deepEqual(findingCodes(bySms('pdf', 'sms'), noSms), ['sms-no-provider signIn']);
    assert.deepEqual(findingCodes(bySms('webmail', 'sms'), { ...noSms, ...noServer }), [
      'webmail-no-server bounce',
      'sms-no-provider bounce',
    ]);
  });

  it('is reported for PDF encryption of incoming mail', () => {
    const incomingRuleSet = (method: string) =>
      ruleSet(rule([encrypt([method])], { when: { direction: 'incoming' } }));
    assert.deepEqual(findingCodes(incomingRuleSet('pdf')), ['method-not-incoming']);
    assert.deepEqual(findingCodes(incomingRuleSet('smime')), []);
  });
});

describe('the rules that the setup writes', () => {
  it('have no finding on a working gateway', () => {
    for (const withoutKey of WITHOUT_KEY_CHOICES) {
      const choices = ruleChoicesSchema.parse({
        withoutKey,
        content: ['health'],
        otherMail: 'encrypt-if-possible',
      });
      assert.deepEqual(findingCodes(ruleSetFromChoices(choices)), [], withoutKey);
    }
  });
});

describe('passwords', () => {
  it('are reported as undeliverable if a rule uses them and their SMS or messenger service is missing', () => {
    const bySms = { ...pdfPolicy({ delivery: 'sms' }), hasSmsProvider: false };
    assert.deepEqual(findingCodes(PDF, bySms), ['password-delivery-unavailable sms']);
    assert.deepEqual(findingCodes(WEBMAIL, bySms), ['password-delivery-unavailable sms']);
    assert.deepEqual(findingCodes(PDF, { ...bySms, hasSmsProvider: true }), []);
    assert.deepEqual(findingCodes(ruleSet(rule([encrypt(['webmail'], { signIn: ['email'] })])), bySms), []);
    assert.deepEqual(findingCodes(PDF, pdfPolicy({ delivery: 'messenger' })), [
      'password-delivery-unavailable messenger',
    ]);
    assert.deepEqual(
      findingCodes(PDF, pdfPolicy({ delivery: 'messenger', messengerUrl: 'https://m.clinic.de' })),
      [],
    );
  });

  it('that recipients choose themselves are reported as unavailable without a portal or webmail', () => {
    const registration = pdfPolicy({ selfRegistration: true });
    const withPortal = pdfPolicy({ selfRegistration: true, portalUrl: 'https://reply.clinic.de' });
    assert.deepEqual(findingCodes(PDF, { ...registration, webmailServers: 0 }), ['registration-unavailable']);
    assert.deepEqual(findingCodes(WEBMAIL, registration), []);
    assert.deepEqual(findingCodes(PDF, { ...withPortal, webmailServers: 0 }), []);
  });
});

describe('a link', () => {
  const loopback = { webmailUrl: LOOPBACK };

  it('to loopback is reported outside demo mode only', () => {
    assert.deepEqual(check(WEBMAIL, loopback), [
      { code: 'link-loopback', facts: { name: LOOPBACK }, source: 'webmail' },
    ]);
    assert.deepEqual(
      findingCodes(WEBMAIL, { ...loopback, isDemo: true, findServerProblems: () => ['loopback'] }),
      [],
    );
  });

  it('is checked wherever recipients get it, and nowhere else', () => {
    const portal = pdfPolicy({ portalUrl: 'https://10.0.0.5' });
    assert.deepEqual(findingCodes(PDF, loopback), []);
    assert.deepEqual(findingCodes(WEBMAIL, portal), []);
    assert.deepEqual(findingCodes(PDF, portal), ['link-not-public private']);
    assert.deepEqual(findingCodes(PDF, { ...loopback, ...pdfPolicy({ readOnline: true }) }), [
      'link-loopback',
    ]);
    assert.deepEqual(findingCodes(PDF, { ...loopback, hasVisitorPages: true }), ['link-loopback']);
    assert.deepEqual(findingCodes(ruleSet(rule([{ do: 'linkFiles', above: 5 }])), loopback), [
      'link-loopback',
    ]);
  });

  it("is checked for each domain's own URL, which replaces the policy's", () => {
    const lab = { ...CLINIC, domain: 'lab.de', webmailUrl: 'https://lab.local' };
    assert.deepEqual(check(WEBMAIL, { domains: [CLINIC, lab] }), [
      { code: 'link-not-public', facts: { name: lab.webmailUrl, context: 'internal' }, source: 'branding' },
    ]);
    assert.deepEqual(
      findingCodes(WEBMAIL, { ...loopback, domains: [{ ...lab, webmailUrl: 'https://lab.de' }] }),
      [],
    );
    assert.deepEqual(findingCodes(WEBMAIL, { ...loopback, domains: [] }), ['link-loopback']);
  });

  it('is reported if no server serves it properly, even for an internal host name', () => {
    const codesForProblem = (problem: ServerProblem, webmailUrl = WORKING.webmailUrl) =>
      findingCodes(WEBMAIL, { webmailUrl, findServerProblems: () => [problem] });
    assert.deepEqual(codesForProblem('loopback'), ['link-not-served loopback']);
    assert.deepEqual(codesForProblem('webmailUrl'), ['link-not-served webmailUrl']);
    assert.deepEqual(codesForProblem('otherPort'), ['link-not-public otherPort']);
    assert.deepEqual(codesForProblem('untrusted'), ['link-not-public untrusted']);
    assert.deepEqual(codesForProblem('untrusted', 'https://mail.lan'), ['link-not-public internal']);
    assert.deepEqual(codesForProblem('noCertificate', 'https://mail.lan'), [
      'link-not-public internal',
      'link-not-served noCertificate',
    ]);
  });
});

describe('leftover demo settings and data', () => {
  it('are reported only after demo mode has ended', () => {
    const leftovers = { demoData: ['example.org'], webmailServers: 0, webmailUrl: 'http://127.0.0.1:8445/' };
    assert.deepEqual(findingCodes(withDemoRules(DEFAULT_RULE_SET), leftovers), [
      'demo-webmail',
      'demo-rules',
      'demo-data',
    ]);
    assert.deepEqual(findingCodes(withDemoRules(DEFAULT_RULE_SET), { ...leftovers, isDemo: true }), []);
  });
});

describe('a signature from the built-in CA', () => {
  it('is reported if a recipient without a key gets it', () => {
    const withoutKey = [
      [],
      [encrypt(['smime'], { otherwise: 'clear' })],
      [encrypt(['pdf'])],
      [encrypt(['webmail'])],
    ];
    for (const actions of withoutKey)
      assert.deepEqual(check(ruleSet(rule([SIGN, ...actions]))), [
        { code: 'signature-untrusted', facts: { name: '', rules: 'Patients', domains: 'clinic.de' } },
      ]);
  });

  it('is not reported for partners, internal mail, OpenPGP, trusted certificates only, or demo mode', () => {
    const rules = [
      rule([SIGN, encrypt(['smime', 'openpgp'])]),
      rule([SIGN], { when: { all: [OUTGOING, { recipient: 'lab.de' }] } }),
      rule([SIGN], { when: { possible: 'smime' } }),
      rule([SIGN], { when: { direction: 'internal' } }),
      rule([{ ...SIGN, method: 'openpgp' }]),
      rule([{ ...SIGN, onlyIfTrusted: true }]),
    ];
    for (const testedRule of rules)
      assert.deepEqual(findingCodes(ruleSet(testedRule)), [], JSON.stringify(testedRule));
    assert.deepEqual(findingCodes(ruleSet(rule([SIGN])), { isDemo: true }), []);
  });

  it('is not reported if the signer has another CA', () => {
    const domains = [{ ...CLINIC, hasPublicCa: { author: true, domain: false } }];
    assert.deepEqual(findingCodes(ruleSet(rule([SIGN])), { domains }), []);
    assert.deepEqual(findingCodes(ruleSet(rule([{ ...SIGN, as: 'domain' }])), { domains }), [
      'signature-untrusted',
    ]);
  });
});
