/** Planning a recipient's copies from a rule set. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { MailFacts, RecipientFacts } from '#domain/policy/facts.ts';
import { formatReason } from '#domain/policy/reasons.ts';
import { compileRuleSet } from '#domain/policy/rules/compile.ts';
import { parseRuleSet } from '#domain/policy/rules/rule-set.ts';
import { DEFAULT_RULE_SET } from '#domain/policy/templates/default-rule-set.ts';
import { mail, partner, planRecipient } from '../facts.ts';

const keyless: RecipientFacts = {
  ...partner,
  possible: { smime: false, openpgp: false, pdf: true },
  impossibleBecause: { smime: 'no certificate', openpgp: 'no key', pdf: '' },
};
const colleague: RecipientFacts = { ...partner, address: 'carol@example.org', isOurs: true };
const defaults = compileRuleSet(DEFAULT_RULE_SET);

function compileRules(rules: unknown[], commands = {}) {
  const parsed = parseRuleSet({ version: 1, commands, rules });
  assert.ok('ruleSet' in parsed, JSON.stringify(parsed));
  return compileRuleSet(parsed.ruleSet);
}

describe('a reply to a message from the contact page', () => {
  const reply: MailFacts = { ...mail, isVisitorReply: true };
  const visitor = { ...keyless, possible: { ...keyless.possible, webmail: true } };
  const planWith = (actions: unknown[], recipient: RecipientFacts = visitor) =>
    planRecipient(
      compileRules([{ name: 'all', when: { always: true }, passes: [{ actions }] }]),
      reply,
      recipient,
    );
  const ifPossible = { do: 'encrypt', methods: ['smime'], otherwise: 'clear' };

  it('goes to webmail, with an emailed code, if its rule would send it unencrypted', () => {
    for (const actions of [[{ do: 'nothing' }], [{ do: 'sign' }], [ifPossible]]) {
      const { encrypt, signIn } = planWith(actions).copies[0]?.protection ?? {};
      assert.equal(encrypt, 'webmail');
      assert.deepEqual(signIn, ['email']);
    }
  });

  it('uses a known key, and bounces if nothing can protect it', () => {
    assert.equal(planWith([{ do: 'nothing' }], partner).copies[0]?.protection.encrypt, 'smime');
    const { copies, end } = planWith([ifPossible], keyless);
    assert.deepEqual(copies, []);
    assert.equal(end.kind, 'back-to-sender');
  });

  it('never weakens a rule, and leaves internal mail alone', () => {
    assert.equal(planWith([{ ...ifPossible, otherwise: 'hold' }]).end.kind, 'hold');
    assert.equal(planWith([{ do: 'delete' }]).end.kind, 'deleted');
    const byPassword = planWith([{ ...ifPossible, methods: ['webmail'] }]).copies[0]?.protection;
    assert.equal(byPassword?.encrypt, 'webmail');
    assert.deepEqual(byPassword?.signIn ?? ['password'], ['password'], 'the default sign-in is by password');
    assert.equal(planWith([{ do: 'nothing' }], colleague).copies[0]?.untouched, true);
  });
});

describe('the default rule set', () => {
  it('signs and encrypts outgoing mail with the first possible method', () => {
    const plan = planRecipient(defaults, mail, partner);
    assert.equal(plan.rule, 'Outgoing');
    assert.deepEqual(plan.copies[0]?.protection, {
      sign: 'smime',
      signForm: 'clear',
      encrypt: 'smime',
      headers: 'copied',
    });
    const openpgp = planRecipient(defaults, mail, {
      ...partner,
      possible: { smime: false, openpgp: true, pdf: true },
    });
    assert.equal(openpgp.copies[0]?.protection.encrypt, 'openpgp');
    assert.equal(openpgp.copies[0]?.protection.sign, 'openpgp');
  });

  it('uses the format that an operator chose for a partner, and never reveals a subject that a rule hides', () => {
    const protectionFor = (form: RecipientFacts['form'], headers: string) => {
      const encrypt = { do: 'encrypt', methods: ['smime'], otherwise: 'hold', headers };
      const actions = [{ do: 'sign', form: 'clear' }, encrypt];
      const rules = compileRules([{ name: 'out', when: { always: true }, passes: [{ actions }] }]);
      const protection = planRecipient(rules, mail, { ...partner, form }).copies[0]?.protection;
      return { signForm: protection?.signForm, headers: protection?.headers };
    };
    const opaqueAndHidden = { signForm: 'opaque', headers: 'hidden' } as const;
    assert.deepEqual(protectionFor(opaqueAndHidden, 'copied'), opaqueAndHidden);
    assert.deepEqual(protectionFor({ signForm: 'opaque' }, 'hidden'), opaqueAndHidden);
    assert.deepEqual(protectionFor({}, 'copied'), { signForm: 'clear', headers: 'copied' });
  });

  it('bounces with the reason instead of sending unencrypted when no method is possible', () => {
    const plan = planRecipient(defaults, mail, keyless);
    assert.deepEqual(plan.copies, []);
    assert.deepEqual(plan.end, { kind: 'back-to-sender', failure: 'recipient-key-missing', text: '' });
    assert.ok(plan.reasons.some((reason) => formatReason(reason).includes('no certificate')));
  });

  it('quarantines a bounce that cannot be encrypted, because it may quote plaintext and cannot itself be bounced', () => {
    const bounce = { ...mail, sender: null, author: null, isBounce: true, senderIsOurs: false };
    assert.equal(planRecipient(defaults, bounce, keyless).end.kind, 'hold');
  });

  it('treats a reply without an envelope sender as a message from its author', () => {
    const autoReply = { ...mail, sender: null };
    assert.equal(planRecipient(defaults, autoReply, partner).copies[0]?.protection.sign, 'smime');
    assert.equal(planRecipient(defaults, autoReply, keyless).end.kind, 'back-to-sender');
  });

  it('does not encrypt what the client has already encrypted', () => {
    const plan = planRecipient(defaults, { ...mail, isEncrypted: true }, keyless);
    assert.equal(plan.end.kind, 'delivered');
    assert.equal(plan.copies[0]?.protection.encrypt, null);
    assert.equal(plan.copies[0]?.protection.sign, 'smime');
  });

  it('does not sign what the client has already signed, but signs the cover message of its PDF', () => {
    const encrypt = { do: 'encrypt', methods: ['smime', 'pdf'], otherwise: 'back-to-sender' };
    const rules = compileRules([
      { name: 'out', when: { always: true }, passes: [{ actions: [{ do: 'sign' }, encrypt] }] },
    ]);
    const getSigningMethod = (recipient: RecipientFacts) =>
      planRecipient(rules, { ...mail, isSigned: true }, recipient).copies[0]?.protection.sign;
    assert.equal(getSigningMethod(partner), null);
    assert.equal(getSigningMethod(keyless), 'smime');
  });

  it('signs what the client has signed if it is encrypted in another format', () => {
    const planSigning = (
      clientSignature: NonNullable<MailFacts['clientSignature']>,
      method?: 'smime' | 'openpgp',
    ) => {
      const encrypt = method ? [{ do: 'encrypt', methods: [method], otherwise: 'back-to-sender' }] : [];
      const rules = compileRules([
        { name: 'out', when: { always: true }, passes: [{ actions: [{ do: 'sign' }, ...encrypt] }] },
      ]);
      const recipient = { ...partner, possible: { ...partner.possible, smime: true, openpgp: true } };
      const { copies } = planRecipient(rules, { ...mail, isSigned: true, clientSignature }, recipient);
      return copies[0]?.protection.sign;
    };
    assert.equal(planSigning('smime', 'openpgp'), 'openpgp');
    assert.equal(planSigning('openpgp', 'smime'), 'smime');
    assert.equal(planSigning('inline-pgp', 'openpgp'), 'openpgp');
    assert.equal(planSigning('smime', 'smime'), null);
    assert.equal(planSigning('openpgp', 'openpgp'), null);
    assert.equal(planSigning('inline-pgp', 'smime'), null);
    assert.equal(planSigning('openpgp'), null);
  });

  it('decrypts and verifies incoming mail, and leaves internal mail unchanged', () => {
    const incoming = planRecipient(
      defaults,
      { ...mail, zone: 'outside', sender: 'bob@partner.example' },
      colleague,
    );
    assert.equal(incoming.copies[0]?.decrypt, true);
    assert.ok(incoming.copies[0]?.verify);
    assert.equal(planRecipient(defaults, mail, colleague).copies[0]?.untouched, true);
  });

  it('encrypts but does not sign a message from an external author', () => {
    const forwarded = { ...mail, sender: 'mallory@evil.example', author: null, senderIsOurs: false };
    const plan = planRecipient(defaults, forwarded, partner);
    assert.deepEqual(plan.end, { kind: 'delivered' });
    const { sign, encrypt } = plan.copies[0]?.protection ?? {};
    assert.equal(sign, null);
    assert.equal(encrypt, 'smime');
  });

  it('bounces mail from outside that a rule would sign', () => {
    const rules = compileRules([
      { name: 'in', when: { always: true }, passes: [{ actions: [{ do: 'sign' }] }] },
    ]);
    const plan = planRecipient(rules, { ...mail, zone: 'outside', author: null }, colleague);
    assert.deepEqual(plan.end, { kind: 'back-to-sender', failure: 'sender-not-ours', text: '' });
  });

  it('says why a partner may not be able to accept a meeting request', () => {
    const reasons = (facts: MailFacts): string =>
      planRecipient(defaults, facts, partner).reasons.map(formatReason).join('\n');
    assert.match(reasons({ ...mail, isCalendar: true }), /calendars cannot process one/);
    assert.doesNotMatch(reasons(mail), /calendars/);
  });

  it('never relays mail from outside to outside', () => {
    assert.equal(planRecipient(defaults, { ...mail, zone: 'outside' }, partner).end.kind, 'hold');
  });
});

describe('rules', () => {
  it('are evaluated in order for each recipient, and the first match applies', () => {
    const rules = compileRules([
      { name: 'bob', when: { recipient: '*@partner.example' }, passes: [{ actions: [{ do: 'hold' }] }] },
      { name: 'rest', when: { always: true }, passes: [{ actions: [{ do: 'nothing' }] }] },
    ]);
    assert.equal(planRecipient(rules, mail, partner).rule, 'bob');
    assert.equal(planRecipient(rules, mail, colleague).rule, 'rest');
  });

  it('are skipped for a released message only as long as they have a hold action', () => {
    const rest = { name: 'rest', when: { always: true }, passes: [{ actions: [{ do: 'nothing' }] }] };
    const withActions = (actions: unknown) =>
      compileRules([{ name: 'one', when: { always: true }, passes: [{ actions }] }, rest]);
    assert.equal(planRecipient(withActions([{ do: 'hold' }]), mail, partner, ['one']).rule, 'rest');
    assert.equal(planRecipient(withActions([{ do: 'hold' }]), mail, partner, ['another']).end.kind, 'hold');
    // The rule has changed since, and its new actions must not be skipped.
    const encrypt = { do: 'encrypt', methods: ['smime'], otherwise: 'hold' };
    assert.equal(planRecipient(withActions([encrypt]), mail, keyless, ['one']).end.kind, 'hold');
  });

  it('may have several passes: an archive copy first, then the delivery', () => {
    const rules = compileRules([
      {
        name: 'archive',
        when: { always: true },
        passes: [
          { deliverTo: 'archive@example.org', actions: [{ do: 'nothing' }] },
          { actions: [{ do: 'sign' }, { do: 'encrypt', methods: ['smime'], otherwise: 'back-to-sender' }] },
        ],
      },
    ]);
    const plan = planRecipient(rules, mail, partner);
    assert.deepEqual(
      plan.copies.map((c) => c.deliverTo),
      ['archive@example.org', 'bob@partner.example'],
    );
  });

  it('send unencrypted only if the rule says so, and the trace records it', () => {
    const rules = compileRules([
      {
        name: 'clear',
        when: { always: true },
        passes: [{ actions: [{ do: 'encrypt', methods: ['smime'], otherwise: 'clear' }] }],
      },
    ]);
    const plan = planRecipient(rules, mail, keyless);
    assert.equal(plan.copies[0]?.protection.encrypt, null);
    assert.ok(
      plan.reasons
        .map(formatReason)
        .includes('no encryption possible; the rule sends the message unencrypted'),
    );
  });

  it('bounce a message that matches none of them', () => {
    assert.equal(planRecipient(compileRules([]), mail, partner).end.kind, 'back-to-sender');
    // A message released from quarantine was meant to be delivered.
    assert.equal(planRecipient(compileRules([]), mail, partner, ['gone']).end.kind, 'hold');
  });
});

const conditionHolds = (
  when: unknown,
  mailOverrides: Partial<MailFacts> = {},
  recipientOverrides: Partial<RecipientFacts> = {},
): boolean => {
  const rules = compileRules([{ name: 'x', when, passes: [{ actions: [{ do: 'delete' }] }] }], {
    secure: 'secure',
  });
  return (
    planRecipient(rules, { ...mail, ...mailOverrides }, { ...partner, ...recipientOverrides }).rule === 'x'
  );
};

describe('conditions', () => {
  it('combine in all, any and not', () => {
    assert.ok(conditionHolds({ all: [{ direction: 'outgoing' }, { not: { isSigned: true } }] }));
    assert.ok(conditionHolds({ any: [{ isSigned: true }, { isEncrypted: false }] }));
    assert.ok(!conditionHolds({ all: [{ always: true }, { any: [] }] }));
  });

  it('compare texts as they look, despite decomposed letters and special spaces or hyphens', () => {
    for (const subject of ['Geha\u0308lter', 'GEHA\u0308LTER 2026', 'Ge\u00adhälter']) {
      const attachments = [{ name: `${subject}.xlsx`, type: 'application/octet-stream' }];
      assert.ok(conditionHolds({ subjectContains: 'gehälter' }, { subject }), subject);
      for (const text of ['*gehälter*', '/gehälter/']) {
        assert.ok(conditionHolds({ attachment: { name: text } }, { attachments }), `${text}: ${subject}`);
        assert.ok(conditionHolds({ header: { name: 'X-A', matches: text } }, { header: () => [subject] }));
      }
    }
    for (const subject of ['Operation\u00a0Sunrise', 'Operation   Sunrise', 'Operation \u200bSunrise'])
      assert.ok(conditionHolds({ subjectContains: 'operation sunrise' }, { subject }), subject);
    assert.ok(conditionHolds({ subjectContains: 'Geha\u0308lter' }, { subject: 'Gehälter' }));
    assert.ok(!conditionHolds({ subjectContains: '\u200b' }, { subject: 'Lunch' }));
    assert.ok(
      conditionHolds({ header: { name: 'X-A', matches: '/\u200b/' } }, { header: () => ['a\u200bb'] }),
    );
    assert.ok(!conditionHolds({ subjectContains: 'Gehälter' }, { subject: 'Gehalter' }));
  });

  it('match addresses by text, wildcard, domain, subdomain and regular expression', () => {
    assert.ok(conditionHolds({ recipient: 'BOB@partner.example' }));
    assert.ok(conditionHolds({ recipient: 'partner.example' }));
    assert.ok(conditionHolds({ recipient: '@partner.example' }));
    assert.ok(!conditionHolds({ recipient: '.partner.example' }));
    assert.ok(conditionHolds({ recipient: '.partner.example' }, {}, { address: 'x@mail.partner.example' }));
    assert.ok(conditionHolds({ sender: ['nobody', 'al?ce@*'] }));
    assert.ok(conditionHolds({ recipient: '/^b.b@/' }));
    assert.ok(!conditionHolds({ recipient: 'ob@partner.example' }));
  });

  it('test whether the sender and the recipient are enrolled', () => {
    assert.ok(!conditionHolds({ enrolled: 'sender' }));
    assert.ok(conditionHolds({ enrolled: 'sender' }, { senderEnrolled: true }));
    assert.ok(!conditionHolds({ enrolled: 'recipient' }, { senderEnrolled: true }));
    assert.ok(conditionHolds({ enrolled: 'recipient' }, {}, { enrolled: true }));
  });

  it('test the attributes and groups of the sender and the recipient, under any alias of an attribute', () => {
    const user = { attributes: { department: ['HR', 'Payroll'] }, groups: ['Board', 'All staff'] };
    const senderPerson = user;
    const attributeCondition = (name: string, matches: string | string[] = 'hr', of = 'sender') => ({
      attribute: { of, name, matches },
    });
    assert.ok(!conditionHolds(attributeCondition('department')));
    for (const name of ['department', 'Department', 'Abteilung', 'afdeling'])
      assert.ok(conditionHolds(attributeCondition(name), { senderPerson }), name);
    assert.ok(conditionHolds(attributeCondition('department', ['Sales', 'pay*']), { senderPerson }));
    assert.ok(!conditionHolds(attributeCondition('department', 'H'), { senderPerson }));
    assert.ok(!conditionHolds(attributeCondition('constructor', '*'), { senderPerson }));
    assert.ok(!conditionHolds(attributeCondition('department', 'hr', 'recipient'), { senderPerson }));
    assert.ok(conditionHolds(attributeCondition('department', 'hr', 'recipient'), {}, { person: user }));
    assert.ok(conditionHolds({ group: { of: 'sender', is: ['Management', 'board'] } }, { senderPerson }));
    assert.ok(!conditionHolds({ group: { of: 'sender', is: 'staff' } }, { senderPerson }));
    assert.ok(conditionHolds({ group: { of: 'recipient', is: '/staff$/' } }, {}, { person: user }));
  });

  it('test the commands, subject and size of the message', () => {
    assert.ok(conditionHolds({ command: 'secure' }, { commands: new Set(['secure']) }));
    assert.ok(!conditionHolds({ command: 'secure' }));
    assert.ok(conditionHolds({ subjectContains: 'hell' }));
    assert.ok(conditionHolds({ sizeOver: 999 }));
    assert.ok(!conditionHolds({ sizeOver: 1000 }));
  });

  it('test attachments, including those of an attached message', () => {
    const attachments = [{ name: 'plan.PDF', type: 'application/pdf' }];
    assert.ok(conditionHolds({ attachment: { any: true } }, { attachments }));
    assert.ok(conditionHolds({ attachment: { name: '*.pdf' } }, { attachments }));
    assert.ok(!conditionHolds({ attachment: { type: 'image/*' } }, { attachments }));
    assert.ok(!conditionHolds({ attachment: { countOver: 1 } }, { attachments }));
    const inside = { name: 'tool.exe', type: 'application/x-msdownload', isInside: true };
    const forwarded = { attachments: [{ name: '', type: 'message/rfc822' }, inside] };
    assert.ok(conditionHolds({ attachment: { name: '*.exe' } }, forwarded));
    assert.ok(!conditionHolds({ attachment: { countOver: 1 } }, forwarded));
  });

  it('test a header field', () => {
    assert.ok(
      conditionHolds({ header: { name: 'X-Class', matches: 'secret*' } }, { header: () => ['Secret stuff'] }),
    );
  });

  it("test the recipient's methods and PDF password", () => {
    assert.ok(
      conditionHolds({ possible: 'none' }, {}, { possible: { smime: false, openpgp: false, pdf: true } }),
    );
    assert.ok(conditionHolds({ possible: 'pdf' }));
    assert.ok(conditionHolds({ pdfPassword: false }));
    assert.ok(!conditionHolds({ pdfPassword: true }));
  });

  it('test how the message was submitted', () => {
    assert.ok(conditionHolds({ listener: 'inside' }));
    assert.ok(conditionHolds({ submittedBy: 'scanner-*' }, { submittedBy: 'scanner-3' }));
    assert.ok(!conditionHolds({ submittedBy: '*' }));
    assert.ok(conditionHolds({ nullSender: false }));
  });
});

describe('an invalid rule set', () => {
  const getProblems = (input: unknown): string => {
    const parsed = parseRuleSet(input);
    assert.ok('problems' in parsed);
    return parsed.problems.map((p) => `${p.path}: ${p.message}`).join('; ');
  };
  const rule = (when: unknown, actions: unknown[]) => ({
    version: 1,
    rules: [{ name: 'a', when, passes: [{ actions }] }],
  });

  it('is rejected with the location and the reason', () => {
    assert.match(
      getProblems(rule({ command: 'gone' }, [{ do: 'hold' }])),
      /rules\.0\.when: unknown command 'gone'/,
    );
    assert.match(
      getProblems(rule({ always: true }, [{ do: 'hold' }, { do: 'sign' }])),
      /must be the only action/,
    );
    assert.match(getProblems(rule({ recipient: '/(a+)+$/' }, [{ do: 'hold' }])), /repetition/);
    assert.match(getProblems(rule({ recipient: '/(/' }, [{ do: 'hold' }])), /not a regular expression/);
    assert.match(getProblems(rule({ recipient: '/a{99999}/' }, [{ do: 'hold' }])), /too many repetitions/);
    assert.match(getProblems(rule({ always: true }, [{ do: 'encrypt', methods: ['smime'] }])), /otherwise/);
    const crlf = { do: 'addHeader', name: 'X-A', value: 'a\r\nBcc: x' };
    assert.match(getProblems(rule({ always: true }, [crlf])), /line breaks are not allowed/);
    assert.match(getProblems({ version: 2, rules: [] }), /version/);
  });

  it('is accepted with a warning if a condition can never match, as in older versions', () => {
    const warningsFor = (when: unknown): string => {
      const parsed = parseRuleSet(rule({ all: [when] }, [{ do: 'hold' }]));
      return 'ruleSet' in parsed ? parsed.warnings.map((d) => `${d.path}: ${d.message}`).join() : 'refused';
    };
    assert.match(warningsFor({ sender: 'Jo Doe' }), /^rules\.0\.when\.all\.0: 'jo doe' can never match/);
    assert.match(warningsFor({ header: { name: 'X-Spam:' } }), /'X-Spam:' is not a valid header field name/);
    assert.match(warningsFor({ attachment: { type: 'pdf' } }), /'pdf' cannot match a media type/);
    assert.match(
      warningsFor({ attachment: { name: '/\\.(exe|scr$/' } }),
      /not a regular expression: it can never match/,
    );
    assert.match(warningsFor({ attachment: { name: '/salary/i' } }), /must begin and end with a slash/);
    assert.match(warningsFor({ attachment: { name: '.pdf' } }), /use '\*\.pdf'/);
    assert.match(warningsFor({ attachment: { type: '/pdf/i' } }), /cannot match a media type/);
    for (const name of ['*.pdf', '/salary.*/', 'Offer 2026.pdf'])
      for (const type of ['application/pdf', 'image/*', '*', '/pdf$/'])
        assert.equal(warningsFor({ attachment: { name, type } }), '');
  });

  it('is rejected with a message that describes the mistake', () => {
    const problemsFor = (when: unknown): string => getProblems(rule(when, [{ do: 'hold' }]));
    assert.match(
      problemsFor({ sender: 'a@example.org', subjectContains: 'x' }),
      /'sender' and 'subjectContains' are two/,
    );
    assert.match(
      problemsFor({ any: [{ sendr: 'x' }] }),
      /^rules\.0\.when\.any\.0: unknown condition 'sendr'$/,
    );
    assert.match(
      problemsFor({ not: { direction: 'out' } }),
      /when\.not\.direction: 'out' is not one of outgoing, incoming/,
    );
    assert.match(problemsFor('direction outgoing'), /a condition is expected/);
    assert.match(problemsFor({ sender: 5 }), /when\.sender: an address or a list/);
    assert.match(problemsFor({ sender: [] }), /when\.sender: is empty/);
    assert.match(problemsFor({ subjectContains: 2024 }), /when\.subjectContains: text is expected.* quotes/);
    for (const [matches, path] of [
      [4711, 'matches'],
      [['x', 4711], 'matches.1'],
    ] as const) {
      const costCenter = { attribute: { of: 'sender', name: 'costCenter', matches } };
      assert.match(
        problemsFor(costCenter),
        new RegExp(`when\\.attribute\\.${path}: text is expected.* quotes`),
      );
    }
    assert.match(getProblems(rule({ always: true }, [{ do: 'encrypted' }])), /unknown action 'encrypted'/);
    assert.match(getProblems(null), /a mapping of keys to values is expected/);
  });
});

describe('a signature timestamp', () => {
  const actions = [
    { do: 'sign', timeStamp: 'required' },
    { do: 'encrypt', methods: ['smime', 'openpgp'], otherwise: 'clear' },
  ];
  const rules = compileRules([{ name: 'Stamped', when: { always: true }, passes: [{ actions }] }]);
  it('is planned for S/MIME, and reported as unsupported for OpenPGP', () => {
    const smime = planRecipient(rules, mail, partner);
    assert.equal(smime.copies[0]?.protection.timeStamp, 'required');
    assert.ok(smime.reasons.map(formatReason).includes('timestamp: required'));
    const possible = { smime: false, openpgp: true, pdf: false };
    const openpgp = planRecipient(rules, mail, { ...partner, possible });
    assert.equal(openpgp.copies[0]?.protection.timeStamp, undefined);
    assert.ok(openpgp.reasons.map(formatReason).includes('no timestamp: only S/MIME supports timestamps'));
  });
});
