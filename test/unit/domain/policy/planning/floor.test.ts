/** The floor: the least protection that a message must get, whatever the rules say. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { MailFacts, RecipientFacts } from '#domain/policy/facts.ts';
import { OVERRIDES } from '#domain/policy/overrides.ts';
import { decideWithFloors } from '#domain/policy/planning/decide.ts';
import { decidedFloor, findShortfall, requiredProtection } from '#domain/policy/planning/floor.ts';
import { type Copy, UNPROTECTED } from '#domain/policy/planning/plan.ts';
import { formatReason } from '#domain/policy/reasons.ts';
import { compileRules, mail, partner, planRecipient } from '../facts.ts';

const BOB = partner.address;
const VAULT = 'archive@vault.example';
const COLLEAGUE = 'carl@example.org';

const rule = (name: string, when: object, ...actions: object[]) => ({ name, when, passes: [{ actions }] });
const encrypt = (methods: string[], more = {}) => ({
  do: 'encrypt',
  methods,
  otherwise: 'back-to-sender',
  ...more,
});
const RELAY = rule('relay', { always: true }, { do: 'nothing' });
const CONVERSATION = rule('conversation', { protectedConversation: true }, encrypt(['smime', 'webmail']));
const WITH_OVERRIDE = { commands: { plain: 'plain' }, conversationOverride: 'plain' };

const copy = (protection = {}, more = {}): Copy => ({
  deliverTo: BOB,
  untouched: false,
  decrypt: false,
  verify: null,
  protection: { ...UNPROTECTED, ...protection },
  headerEdits: [],
  ...more,
});
const PLAIN = copy();
const BY_TLS = copy({ encrypt: 'tls' });
const ENCRYPTED = copy({ encrypt: 'smime' });
const HIDDEN = copy({ encrypt: 'smime', headers: 'hidden' });
const redirectedTo = (address: string, more = {}) =>
  copy({}, { deliverTo: address, protectFor: address, ...more });
const deliveredPlan = (copies: Copy[]) => ({ recipient: BOB, copies, end: { kind: 'delivered' } as const });

interface Situation {
  mail?: Partial<MailFacts>;
  recipient?: Partial<RecipientFacts>;
  overrides?: string[];
  withKeys?: Copy[];
}

/** The source of the floor that the copies fall below, if any. */
function violatedSource(situation: Situation, ...copies: Copy[]) {
  const context = {
    ruleSet: compileRules([CONVERSATION, RELAY], WITH_OVERRIDE),
    mail: { ...mail, ...situation.mail },
    recipient: { ...partner, ...situation.recipient },
    overrides: situation.overrides ?? [],
  };
  const withKeys = situation.withKeys && { ...deliveredPlan(situation.withKeys), rule: null, reasons: [] };
  return findShortfall(requiredProtection(context, { withKeys }), deliveredPlan(copies))?.source;
}

const demand = (more = {}) => ({ isCommand: true, exceptions: new Set(), addedByServer: new Set(), ...more });
const firstDecision = (more = {}) => ({
  rule: 'first',
  passes: [],
  encrypted: [{ encrypt: 'smime', headers: 'copied' }],
  ...more,
});
const lookup = (more = {}) => [{ failure: 'key-lookup-failed', methods: ['smime'], why: 'timeout', ...more }];

const SOURCES = [
  ['button', { mail: { encryptionDemand: demand() } }],
  ['conversation', { mail: { conversation: 'portal' } }],
  ['conversation', { mail: { isVisitorReply: true } }],
  ['hidden-subject', { mail: { repeatsHiddenSubject: true } }],
  ['tls-binding', { recipient: { tlsFailure: 'certificate expired' } }],
  ['tls-binding', { recipient: { wasBoundToTls: true } }],
  ['first-decision', { recipient: { firstDecision: firstDecision() } }],
  ['failed-lookup', { recipient: { failedLookups: lookup() }, withKeys: [ENCRYPTED] }],
];

describe('the floor', () => {
  it('is empty for an ordinary message', () => {
    assert.equal(violatedSource({}, PLAIN, redirectedTo(VAULT)), undefined);
  });

  for (const [source, situation] of SOURCES) {
    it(`rejects an unencrypted copy, also a redirected one, if the fact ${Object.keys(situation.mail ?? situation.recipient)} is set`, () => {
      assert.equal(violatedSource(situation, PLAIN), source);
      assert.equal(violatedSource(situation, HIDDEN, PLAIN), source);
      assert.equal(violatedSource(situation, copy({ stripping: 'quotes' })), source);
      assert.equal(violatedSource(situation, redirectedTo(VAULT)), source);
      assert.equal(violatedSource(situation, copy({}, { deliverTo: VAULT })), source);
      assert.equal(violatedSource(situation, HIDDEN), undefined);
      assert.equal(violatedSource(situation, copy({ stripping: 'all' })), undefined);
    });
  }

  it('allows an unencrypted archive copy next to a protected copy for the recipient', () => {
    const archived = copy({}, { deliverTo: VAULT });
    for (const [source, situation] of SOURCES) {
      const withKeys = situation.withKeys && [archived, ...situation.withKeys];
      assert.equal(violatedSource({ ...situation, withKeys }, archived, HIDDEN), undefined, source);
    }
  });

  it('does not apply to a remaining archive copy once the recipient has been served', () => {
    const recipient = { wasBoundToTls: true, firstDecision: firstDecision({ served: [BOB] }) };
    const facts = { encryptionDemand: demand(), conversation: 'portal' };
    assert.equal(violatedSource({ mail: facts, recipient }, redirectedTo(VAULT)), undefined);
  });

  it('allows a redirection to a colleague, and a journal copy for an address that the mail server added', () => {
    const facts = { encryptionDemand: demand(), conversation: 'portal', repeatsHiddenSubject: true };
    assert.equal(violatedSource({ mail: facts }, redirectedTo(COLLEAGUE)), undefined);
    const journal = copy({}, { isJournal: true });
    assert.equal(violatedSource({ mail: facts }, journal), 'button');
    const encryptionDemand = demand({ addedByServer: new Set([BOB]) });
    assert.equal(violatedSource({ mail: { ...facts, encryptionDemand } }, journal), undefined);
  });

  it('follows the rules for a protected conversation, unless the sender overrides them', () => {
    const ruleSet = compileRules([CONVERSATION, RELAY], WITH_OVERRIDE);
    const violatedBy = (facts: Partial<MailFacts>) => {
      const reply = { ...mail, conversation: 'encrypted', ...facts };
      const view = { mail: reply, recipients: [partner], past: [], isPortalCopy: false, wordsGiven: [] };
      return findShortfall(decideWithFloors(() => ruleSet, view)[0].floor, deliveredPlan([PLAIN]))?.source;
    };
    assert.equal(violatedBy({}), 'conversation');
    assert.equal(violatedBy({ commands: new Set(['plain']) }), undefined);
  });

  it('rejects a readable subject on an encrypted copy if it was hidden before', () => {
    const reply = { mail: { conversation: 'encrypted', wasSubjectHidden: true } };
    const repeat = { mail: { repeatsHiddenSubject: true } };
    assert.equal(violatedSource(reply, ENCRYPTED), 'conversation');
    assert.equal(violatedSource(repeat, ENCRYPTED), 'hidden-subject');
    assert.equal(violatedSource(repeat, BY_TLS), undefined);
    assert.equal(violatedSource({ mail: { ...repeat.mail, isEncrypted: true } }, PLAIN), 'hidden-subject');
  });

  it('rejects decrypted content that is forwarded to an external address unencrypted', () => {
    const incoming = { mail: { zone: 'outside', isEncrypted: true } };
    assert.equal(violatedSource(incoming, redirectedTo(VAULT, { decrypt: true })), 'decrypted');
    assert.equal(violatedSource(incoming, redirectedTo(VAULT)), undefined);
  });

  it('keeps the level and the sign-in methods of the first decision', () => {
    const encrypted = [{ encrypt: 'webmail', headers: 'copied', signIn: ['sms'] }];
    const decidedAgain = { recipient: { firstDecision: firstDecision({ encrypted }) } };
    assert.equal(violatedSource(decidedAgain, BY_TLS), 'first-decision');
    assert.equal(
      violatedSource(decidedAgain, copy({ encrypt: 'webmail', signIn: ['email'] })),
      'first-decision',
    );
    assert.equal(violatedSource(decidedAgain, copy({ encrypt: 'pdf' })), undefined);
    const stopped = { recipient: { firstDecision: firstDecision({ encrypted: [], obstacle: 'stopped' }) } };
    assert.equal(violatedSource(stopped, HIDDEN), 'first-decision');
  });

  it('is lowered only by the override that belongs to its source', () => {
    const overridden = { commands: new Set(['plain']) };
    assert.equal(violatedSource({ mail: { ...overridden, repeatsHiddenSubject: true } }, PLAIN), undefined);
    assert.equal(violatedSource({ mail: { ...overridden, conversation: 'portal' } }, PLAIN), 'conversation');
    const released = { recipient: { firstDecision: firstDecision() }, overrides: [OVERRIDES.firstDecision] };
    assert.equal(violatedSource(released, PLAIN), undefined);
    assert.equal(violatedSource({ ...released, overrides: ['first'] }, PLAIN), 'first-decision');
    assert.equal(violatedSource({ ...released, mail: { encryptionDemand: demand() } }, PLAIN), 'button');
    const allowingUnencrypted = (more = {}) => ({
      recipient: { failedLookups: lookup({ allowsUnencrypted: true, ...more }) },
      withKeys: [ENCRYPTED],
    });
    assert.equal(violatedSource(allowingUnencrypted(), PLAIN), undefined);
    assert.equal(violatedSource(allowingUnencrypted({ isKeyKnown: true }), PLAIN), 'failed-lookup');
  });
});

describe('the floor of a finished plan', () => {
  const meetsFloor = (planned: Copy[], ...copies: Copy[]) =>
    !findShortfall(decidedFloor({ copies: planned }), deliveredPlan(copies));

  it('rejects a weaker copy, a weaker sign-in, unlinked files and another address', () => {
    assert.equal(meetsFloor([HIDDEN], ENCRYPTED), false);
    assert.equal(
      meetsFloor([copy({ encrypt: 'webmail' })], copy({ encrypt: 'webmail', signIn: ['email'] })),
      false,
    );
    assert.equal(meetsFloor([copy({}, { linksFiles: true })], PLAIN), false);
    assert.equal(meetsFloor([HIDDEN], { ...HIDDEN, deliverTo: VAULT }), false);
    assert.equal(meetsFloor([], HIDDEN), false);
  });

  it('accepts the planned copies, even unequal ones for one address', () => {
    const copies = [PLAIN, copy({ encrypt: 'webmail', signIn: ['email'] }), copy({}, { linksFiles: true })];
    assert.equal(meetsFloor(copies, ...copies), true);
  });

  it('is returned with every decision', () => {
    const ruleSet = compileRules([rule('all', { always: true }, encrypt(['smime']))]);
    const view = { mail, recipients: [partner], past: [], isPortalCopy: false, wordsGiven: [] };
    const [{ plan, floor }] = decideWithFloors(() => ruleSet, view);
    assert.equal(findShortfall(floor, plan), undefined);
    assert.equal(findShortfall(floor, deliveredPlan([BY_TLS]))?.source, 'rule');
  });
});

describe('a message that repeats a hidden subject', () => {
  const repeat = { ...mail, repeatsHiddenSubject: true } as const;
  const keyless = { ...partner, possible: { smime: false, openpgp: false, pdf: true, webmail: true } };
  /** The first copy's encryption and header policy, or how the plan ends if it has no copy. */
  const describeEncryption = ({ copies, end }) =>
    copies[0] ? `${copies[0].protection.encrypt} ${copies[0].protection.headers}` : end.kind;

  it('is encrypted like the original in a rule set without a rule for conversations', () => {
    const forPartner = rule(
      'partner',
      { recipient: '*@lab.example' },
      encrypt(['openpgp'], { headers: 'hidden' }),
    );
    const byKeyword = rule(
      'keyword',
      { command: 'secure' },
      encrypt(['smime', 'pdf'], { headers: 'hidden' }),
    );
    const rules = compileRules([forPartner, byKeyword, RELAY], { commands: { secure: 'secure' } });
    const plan = planRecipient(rules, repeat, keyless);
    assert.equal(describeEncryption(plan), 'pdf hidden');
    assert.match(plan.reasons.map(formatReason).join('\n'), /hidden earlier/);
    assert.equal(plan.asks?.hidesSubject, true);
  });

  it('is encrypted despite an exempting rule, unless the sender uses the override command', () => {
    const rules = compileRules(
      [rule('exempt', { recipient: BOB }, { do: 'nothing' }), CONVERSATION],
      WITH_OVERRIDE,
    );
    assert.equal(describeEncryption(planRecipient(rules, repeat, keyless)), 'webmail hidden');
    assert.equal(
      describeEncryption(planRecipient(rules, { ...repeat, commands: new Set(['plain']) }, keyless)),
      'null copied',
    );
  });

  it('has the override in its trace, once, with or without a rule for conversations', () => {
    const overridden = { ...repeat, conversation: 'encrypted', commands: new Set(['plain']) };
    for (const rules of [[RELAY], [CONVERSATION, RELAY]]) {
      const { reasons } = planRecipient(compileRules(rules, WITH_OVERRIDE), overridden, partner);
      assert.equal(reasons.filter(({ code }) => code === 'step.conversationOverridden').length, 1);
    }
  });

  it('keeps the method of a rule that encrypts it anyway', () => {
    const rules = compileRules([
      rule('if possible', { always: true }, encrypt(['openpgp'], { otherwise: 'clear' })),
    ]);
    assert.equal(describeEncryption(planRecipient(rules, repeat, partner)), 'openpgp hidden');
    assert.equal(describeEncryption(planRecipient(rules, repeat, keyless)), 'back-to-sender');
  });

  it('loses all its text if it is an automatic message that is stripped', () => {
    const rules = compileRules([RELAY], { stripAutomaticMessages: true });
    const receipt = { ...repeat, sender: null, automatic: 'receipt' } as const;
    assert.equal(planRecipient(rules, receipt, keyless).copies[0]?.protection.stripping, 'all');
  });

  it('reaches a colleague unchanged', () => {
    const colleague = { ...partner, address: COLLEAGUE, isOurs: true };
    assert.equal(planRecipient(compileRules([RELAY]), repeat, colleague).copies[0]?.untouched, true);
  });
});

describe('rules that cannot meet the floor', () => {
  it('quarantine a portal reply that would be redirected unencrypted', () => {
    const rules = compileRules([
      rule('divert', { always: true }, { do: 'nothing' }, { do: 'forward', to: [VAULT], instead: true }),
    ]);
    const { copies, end } = planRecipient(rules, { ...mail, conversation: 'portal' }, partner);
    assert.deepEqual(copies, []);
    assert.deepEqual(end, { kind: 'hold', reason: 'below-floor-conversation' });
  });
});
