/** What a rule does besides protecting a message: forwarding, notifications and key generation. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { MailFacts, RecipientFacts } from '#domain/policy/facts.ts';
import type { RecipientPlan } from '#domain/policy/planning/plan.ts';
import { compileRuleSet } from '#domain/policy/rules/compile.ts';
import { parseRuleSet } from '#domain/policy/rules/rule-set.ts';
import { referencedAddresses } from '#domain/policy/steps/referenced-addresses.ts';
import { mail, planRecipient } from '../facts.ts';

const buildRecipient = (address: string, methods: readonly string[] = []): RecipientFacts => ({
  address,
  isOurs: address.endsWith('@example.org'),
  enrolled: false,
  possible: { smime: methods.includes('smime'), openpgp: methods.includes('openpgp'), pdf: true },
  impossibleBecause: { smime: 'no certificate', openpgp: 'no key', pdf: '' },
  hasPdfPassword: false,
});
const bob = buildRecipient('bob@partner.example', ['smime']);
const delegate = buildRecipient('deputy@partner.example', ['openpgp']);
const carol = buildRecipient('carol@example.org');
const others = new Map(
  [delegate, carol, buildRecipient('Carol@example.org'), buildRecipient('keyless@partner.example')].map(
    (recipient) => [recipient.address, recipient],
  ),
);

const createRuleSet = (...passes: unknown[]) => {
  const parsed = parseRuleSet({ version: 1, rules: [{ name: 'x', when: { always: true }, passes }] });
  assert.ok('ruleSet' in parsed, JSON.stringify(parsed));
  return compileRuleSet(parsed.ruleSet);
};
const planFor = (passes: unknown[], recipient = bob, mailOverrides: Partial<MailFacts> = {}): RecipientPlan =>
  planRecipient(createRuleSet(...passes), { ...mail, ...mailOverrides }, recipient, [], others);
const getCopies = ({ copies }: RecipientPlan) =>
  copies.map(({ deliverTo, protection: { sign, encrypt } }) => ({ deliverTo, sign, encrypt }));

const sign = { do: 'sign' };
const encrypt = { do: 'encrypt', methods: ['smime', 'openpgp'], otherwise: 'back-to-sender' };
const getProblems = (actions: unknown[], pass = {}): string => {
  const parsed = parseRuleSet({
    version: 1,
    rules: [{ name: 'x', when: { always: true }, passes: [{ ...pass, actions }] }],
  });
  return 'problems' in parsed ? parsed.problems.map(({ message }) => message).join() : '';
};

describe('a message to a user without keys in another organisation on the gateway', () => {
  const neighbour = { ...buildRecipient('nina@neighbour.example'), comesBack: true };
  const encryptionDemand = { isCommand: true, exceptions: new Set(), addedByServer: new Set() };
  const planWithButton = (pass: unknown): RecipientPlan =>
    planRecipient(createRuleSet(pass), { ...mail, encryptionDemand }, neighbour, [], others);

  it('becomes a PDF only if the rule allows neither S/MIME nor OpenPGP', () => {
    const methodFor = (...methods: string[]) =>
      getCopies(planFor([{ actions: [{ ...encrypt, methods }] }], neighbour)).map((copy) => copy.encrypt);
    assert.deepEqual(methodFor('smime', 'pdf'), [null]);
    assert.deepEqual(methodFor('pdf'), ['pdf']);
    assert.deepEqual(methodFor('webmail', 'pdf'), ['pdf']);
  });

  it('is delivered with the Encrypt button, because it does not leave the gateway', () =>
    assert.deepEqual(getCopies(planWithButton({ actions: [encrypt] })), [
      { deliverTo: neighbour.address, sign: null, encrypt: null },
    ]));

  it('bounces with the Encrypt button if a rule would redirect it unencrypted', () => {
    const plan = planWithButton({ deliverTo: 'keyless@partner.example', actions: [{ do: 'nothing' }] });
    assert.deepEqual(plan.copies, []);
    assert.equal(plan.end.kind, 'back-to-sender');
  });
});

describe('a forwarded message', () => {
  it('goes to the recipient and to each target, protected with their own keys', () => {
    const plan = planFor([
      { actions: [sign, encrypt, { do: 'forward', to: [delegate.address, 'Carol@example.ORG'] }] },
    ]);
    assert.deepEqual(getCopies(plan), [
      { deliverTo: bob.address, sign: 'smime', encrypt: 'smime' },
      { deliverTo: delegate.address, sign: 'openpgp', encrypt: 'openpgp' },
      // An internal target gets it in the form it has behind the gateway.
      { deliverTo: 'Carol@example.org', sign: null, encrypt: null },
    ]);
    assert.equal(plan.copies[1]?.protectFor, delegate.address);
  });

  it('can go to the targets instead of the recipient', () => {
    const plan = planFor([
      { actions: [sign, encrypt, { do: 'forward', to: [delegate.address], instead: true }] },
    ]);
    assert.deepEqual(getCopies(plan), [{ deliverTo: delegate.address, sign: 'openpgp', encrypt: 'openpgp' }]);
    assert.equal(plan.end.kind, 'delivered');
  });

  it('goes only once to a recipient who is also a target', () => {
    const forward = { do: 'forward', to: ['Carol@example.org', delegate.address] };
    const listDestinations = (action: object): unknown[] =>
      planFor([{ actions: [{ do: 'nothing' }, action] }], carol).copies.map(({ deliverTo }) => deliverTo);
    assert.deepEqual(listDestinations(forward), [carol.address, delegate.address]);
    assert.deepEqual(listDestinations({ ...forward, instead: true }), [
      'Carol@example.org',
      delegate.address,
    ]);
  });

  it('is quarantined as a whole, and never sent unencrypted, if a target has no key', () => {
    for (const to of ['keyless@partner.example', 'nobody.knows@partner.example']) {
      const plan = planFor([{ actions: [sign, encrypt, { do: 'forward', to: [to] }] }]);
      assert.deepEqual(getCopies(plan), []);
      assert.ok(plan.end.kind === 'hold' && plan.end.reason.includes(to), JSON.stringify(plan.end));
    }
  });

  it('never leaves the organisation unencrypted after the gateway has decrypted it', () => {
    const incoming = {
      zone: 'outside',
      sender: 'eve@else.example',
      author: null,
      isEncrypted: true,
    } as const;
    const forward = { do: 'forward', to: [delegate.address] };
    const plain = planFor([{ actions: [{ do: 'decrypt' }, forward] }], carol, incoming);
    assert.deepEqual(
      plain.copies.map(({ deliverTo, decrypt }) => ({ deliverTo, decrypt })),
      [
        { deliverTo: carol.address, decrypt: true },
        { deliverTo: delegate.address, decrypt: false },
      ],
    );
    const reencrypted = planFor(
      [
        { actions: [{ do: 'decrypt' }, { do: 'verify' }] },
        { actions: [{ do: 'decrypt' }, encrypt, { ...forward, instead: true }] },
      ],
      carol,
      incoming,
    );
    assert.deepEqual(getCopies(reencrypted).at(-1), {
      deliverTo: delegate.address,
      sign: null,
      encrypt: 'openpgp',
    });
    assert.equal(reencrypted.copies.at(-1)?.decrypt, true);
  });
});

describe('a message forwarded to another organisation on this gateway', () => {
  it('is treated as outgoing, even if it came from outside', () => {
    const other = { ...buildRecipient('clerk@example.org', ['smime']), organisation: 'town' };
    const incoming = { zone: 'outside', author: null, isEncrypted: true } as const;
    const forwardedCopy = (...actions: object[]) => {
      const ruleSet = createRuleSet({ actions: [...actions, { do: 'forward', to: [other.address] }] });
      const addressee = { ...carol, organisation: 'hospital' };
      const plan = planRecipient(
        ruleSet,
        { ...mail, ...incoming },
        addressee,
        [],
        new Map([[other.address, other]]),
      );
      const { decrypt, protection } = plan.copies.at(-1)!;
      return { decrypt, encrypt: protection.encrypt };
    };
    assert.deepEqual(forwardedCopy({ do: 'decrypt' }), { decrypt: false, encrypt: null });
    const reencrypted = { ...encrypt, otherwise: 'clear' };
    assert.deepEqual(forwardedCopy({ do: 'decrypt' }, reencrypted), { decrypt: true, encrypt: 'smime' });
  });
});

describe('notifications and key generation', () => {
  it('are requested whatever happens to the message', () => {
    const notifications = [{ do: 'acknowledge' }, { do: 'alert', to: ['soc@example.org'] }];
    for (const end of [{ do: 'hold' }, { do: 'backToSender' }, { do: 'delete' }, { do: 'nothing' }]) {
      const plan = planFor([{ actions: [end, ...notifications] }]);
      assert.equal(plan.asks?.acknowledge, true);
      assert.deepEqual(plan.asks?.alertTo, ['soc@example.org']);
    }
    assert.equal(planFor([{ actions: [encrypt] }]).asks, undefined);
  });

  it('generate keys for internal users only', () => {
    const keysFor = (party: string, recipient: RecipientFacts) =>
      planFor([{ actions: [{ do: 'nothing' }, { do: 'makeKeys', for: party }] }], recipient).asks?.makeKeys;
    const kinds = ['smime', 'openpgp'];
    assert.deepEqual(keysFor('sender', bob), [{ address: 'alice@example.org', kinds }]);
    assert.deepEqual(keysFor('recipient', carol), [{ address: carol.address, kinds }]);
    assert.equal(keysFor('recipient', bob), undefined);
  });

  it('carry the flag of a rule that hides the subject', () => {
    assert.equal(planFor([{ actions: [{ ...encrypt, headers: 'hidden' }] }]).asks?.hidesSubject, true);
  });

  it('name the addresses whose facts are needed', () => {
    const alert = { do: 'alert', to: ['soc@example.org'] };
    const ruleSet = createRuleSet({ actions: [encrypt, alert, { do: 'forward', to: [delegate.address] }] });
    assert.deepEqual(referencedAddresses(ruleSet, mail, bob, []), ['soc@example.org', delegate.address]);
    assert.deepEqual(referencedAddresses(ruleSet, mail, bob, [], ['forward']), [delegate.address]);
  });
});

describe('a pass', () => {
  it('is rejected if no action says what happens to the message', () => {
    assert.match(
      getProblems([{ do: 'alert', to: ['soc@example.org'] }]),
      /must be combined with an action for the message/,
    );
    assert.match(
      getProblems([{ do: 'makeKeys', for: 'sender' }]),
      /must be combined with an action for the message/,
    );
    assert.equal(getProblems([{ do: 'nothing' }, { do: 'alert', to: ['soc@example.org'] }]), '');
  });

  it('cannot forward a message that it quarantines, bounces or deletes', () => {
    const forward = { do: 'forward', to: ['x@example.org'], instead: true };
    assert.match(getProblems([{ do: 'hold' }, forward]), /has no effect together with 'hold'/);
    assert.match(
      getProblems([{ do: 'nothing' }, forward], { deliverTo: 'y@example.org' }),
      /exclude each other/,
    );
  });
});
