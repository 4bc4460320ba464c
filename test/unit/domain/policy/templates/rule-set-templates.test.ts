/** Subject commands under the ready-made rule sets. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { findCommandCandidates, removeCommands } from '#domain/formats/mime/subject.ts';
import { SUBJECT_TAGS } from '#domain/mail/status/subject-tags.ts';
import { effectiveCommands } from '#domain/policy/commands/key-commands.ts';
import { withContextWords } from '#domain/policy/commands/status-tag-words.ts';
import { commandFacts } from '#domain/policy/commands/subject-commands.ts';
import { compileRuleSet } from '#domain/policy/rules/compile.ts';
import { parseRuleSet, type RuleSet } from '#domain/policy/rules/rule-set.ts';
import { ruleSetTemplate } from '#domain/policy/templates/rule-set-templates.ts';
import { RULE_SET_TEMPLATES } from '#domain/policy/templates/template-names.ts';
import { compileRules as compiled, mail, partner, planRecipient, ruleWarnings } from '../facts.ts';

const keyless = { ...partner, possible: { smime: false, openpgp: false, pdf: true } };
const wherePossible = ruleSetTemplate('where-possible');

function outcome(
  subject: string,
  ruleSet: RuleSet = wherePossible,
  recipient = keyless,
  isReply = false,
): string {
  const commands = commandFacts(
    withContextWords(findCommandCandidates(subject), subject, isReply, ['pin', 'neu']),
    effectiveCommands(ruleSet.commands),
  );
  const { end, copies } = planRecipient(
    compileRuleSet(ruleSet),
    { ...mail, subject, ...commands },
    recipient,
    [],
  );
  if (end.kind === 'hold') return 'quarantined';
  return end.kind === 'back-to-sender' ? end.failure : (copies[0]?.protection.encrypt ?? 'unencrypted');
}

describe('the ready-made rule sets', () => {
  it('encrypt on a command in braces or square brackets, and remove it', () => {
    const words = new Set(Object.values(effectiveCommands(wherePossible.commands)).flat());
    for (const command of [
      '{secure}',
      '[secure]',
      '[ SECURE ]',
      '{encrypt}',
      '[Encrypt]',
      '[sicher]',
      '｛secure｝',
      '［secure］',
    ]) {
      assert.equal(outcome(`Re: ${command} Results`), 'pdf', command);
      assert.equal(removeCommands(`Re: ${command} [list] Results`, words), 'Re: [list] Results');
    }
    assert.equal(outcome('{secrue} {secure}'), 'pdf');
  });

  it('bounce a mistyped command', () => {
    const typos =
      '{secrue} {scure} {SEKURE} {encyrpt} {encrypted} {encryption} {secure!} {secure] [secure} {sihcer}';
    for (const name of RULE_SET_TEMPLATES) {
      const ruleSet = ruleSetTemplate(name, ['ceo@example.org']);
      assert.deepEqual(parseRuleSet(ruleSet), { ruleSet, warnings: [] });
      for (const typo of [...typos.split(' '), '{secure mail}'])
        assert.equal(outcome(`${typo} Results`, ruleSet), 'mistyped-command', `${name}: ${typo}`);
    }
  });

  it('bounce a mistyped command in square brackets, in every language', () => {
    const typos = `[secrue]|[secure|secure]|(secure]|[secrue|[secured]|[securely]|[secure!]|[send secure]|[Secure Mail]|[urgent, scure]
      |[secure PHI]|[encrypt this]|[secure/encrypt]|[secure encrypt]|[URGENT + SECURE]|[Secure & Confidential]|[sicher und vertraulich]|【secure】
      |[encyrpt]|[incript]|[encrpyted]|[encryption]|［secrue］|[sihcer]|[verschluesseln]|[verschlusselt]|[Verschlüsselung]|[velig]|[versleutel]
      |[sendsecure]|{sendsecure}|[SecureMail]|[encryptmessage]|[secure - lab results]|[secrue/encrypt]|{secrue/encrypt}|[secure + encyrpt]`;
    for (const typo of typos.split(/\s*\|/))
      for (const subject of [`${typo} Results`, `Re: [list] Results ${typo}`])
        assert.equal(outcome(subject), 'mistyped-command', subject);
  });

  it('encrypt on a keyword with the delimiters of another product, also in a reply', () => {
    const anywhere = `(secure)|( SECURE )|(secrue)|(send secure)|(secure/encrypt)|(encrypted)|（secure）|<secure>|<<Encrypt>>|《secure》
      |*secure*|*** Secure E-Mail ***|$secure$|_secure_|--encrypt--|#secure|#secrue|#encrypt#|#sendsecure|!secure|(verschlüsselt)|#veilig`;
    const leading = ['Secure:', 'ENCRYPT:', 'Secure message:', 'Secure -', '"secure"', 'Verschluesseln:'];
    const subjects = [
      ...anywhere.split(/\s*\|/).flatMap((keyword) => [`${keyword} Results`, `Results ${keyword}`]),
      ...leading.map((keyword) => `${keyword} Results`),
      'Results - please encrypt',
      'Results – Secure.',
      'Results -secure',
      'Send secure Results',
      'securemail Results',
      'Results ENCRYPT',
      'Results SECURE',
      'SECURE Lab results',
      'Encrypt lab results',
      '(secure: lab) Results',
      '***EXTERNAL*** Secure: Results',
    ];
    for (const subject of subjects) {
      assert.equal(outcome(subject), 'pdf', subject);
      for (const prefix of ['RE:', '[EXT] AW: [list]'])
        assert.equal(outcome(`${prefix} ${subject}`, wherePossible, keyless, true), 'pdf', subject);
      assert.equal(outcome(subject, wherePossible, { ...keyless, isOurs: true }), 'unencrypted', subject);
    }
  });

  it('send a message unencrypted if its subject only resembles another product’s keyword', () => {
    const subjects = `Secure your account|Re: Secure your account: step 2|(security update)|#1234|Ward 5 (secure unit)|Security: patch day
      |Encryption: a primer|Link (not secure)|Copy (unencrypted)|Hashing (scrypt)|Join #secure-dev|Mail from <secure@bank.example>
      |Filter @secure.example|404 on /secure/login|Rename is_secure_flag|What does "secure" mean?|Status: secure|Secure-by-design review
      |Urgent: results (confidential)|Sichern: Server 3|Eilig: Angebot|Veiling: kavel 4|Richer: a memoir|SECURE Act changes|Fast, secure, cheap|Stay secure!|News from Let's Encrypt|Re: how to encrypt`;
    for (const subject of subjects.split(/\s*\|/)) assert.equal(outcome(subject), 'unencrypted', subject);
  });

  it('encrypt a message whose command makes sense only with encryption', () => {
    const commands = [
      '{pdf-password=Correct Horse}',
      '{ Kennwort = x }',
      '{pdf-reset}',
      '{Webmail-Reset}',
      '{pin=1234 5678}',
      '{Neu}',
      '{expires=7}',
      '{Ablauf = 3 Tage}',
    ];
    for (const command of commands) {
      assert.equal(outcome(`${command} Results`), 'pdf', command);
      assert.equal(outcome(`${command} Results`, wherePossible, { ...keyless, isOurs: true }), 'unencrypted');
    }
    for (const subject of ['Your {password} expires=7', 'Offer {expires}', '{reset} {size=7}'])
      assert.equal(outcome(subject), 'unencrypted', subject);
    assert.equal(outcome('{secrue} {expires=7} Results'), 'mistyped-command');
  });

  it('record a placeholder instead of another product’s keyword, and ignore such keywords in older records', () => {
    const subject = 'Biopsy: Jo (oncology) (secure)';
    assert.deepEqual(withContextWords(findCommandCandidates(subject), subject, false), ['{foreign keyword}']);
    assert.equal(commandFacts(['#secure'], effectiveCommands(wherePossible.commands)).commands.size, 0);
  });

  it("encrypt a reply that carries a partner's tag", () => {
    const replyOutcome = (subject: string) => outcome(subject, wherePossible, keyless, true);
    for (const prefix of ['[EXTERNAL] RE:', 'Automatic reply:', 'Re[2]:', 'RV:'])
      assert.equal(replyOutcome(`${prefix} [Secure Message] Results`), 'pdf', prefix);
    for (const tag of ['[Secure Message]', '[SECURE EMAIL]', '[secured]'])
      assert.equal(replyOutcome(`RE: ${tag} Claim`), 'pdf', tag);
    for (const subject of ['[secrue] RE: Claim', 'RE: {secrue} Claim'])
      assert.equal(replyOutcome(subject), 'mistyped-command');
    assert.equal(replyOutcome('RE: [SECURITY] Claim'), 'unencrypted');
  });

  it("bounce the gateway's tag if it is typed, but not if a reply carries it", () => {
    for (const tag of ['[Encrypted]', '[verschlüsselt]', '[versleuteld]', '[chiffré]'])
      for (const subject of [
        `${tag} Results`,
        `Lab: ${tag} Results`,
        `${tag} Re: Results`,
        `Re: Results ${tag}`,
      ])
        assert.equal(outcome(subject), 'mistyped-command', subject);
    for (const tag of Object.values(SUBJECT_TAGS).flat())
      for (const prefix of ['Re:', 'WG: [EXT]', 'TR :', 'Case 123: RE:'])
        assert.equal(outcome(`${prefix} ${tag} Results`), 'unencrypted', tag);
    assert.equal(outcome('[encrypted] [secure] Results'), 'pdf');
  });

  it('do not treat the tags of mailing lists and ticket systems as commands', () => {
    const tags = `[secure-dev]|[SECURE-12]|[SEC-4711]|[Ticket#2026]|[#4711]|[Secure Coding]|[acme/secure]|[urgent]|[secret]|[source]|[server]|[insecure]
      |[unencrypted]|[decrypt]|[letsencrypt]|[Sicherheit]|[Sicherung]|[Sichern]|[Fischer]|[EILIG]|[veiling]|[veiligheid]|[SECURITY`;
    for (const tag of tags.split(/\s*\|/)) assert.equal(outcome(`${tag} Results`), 'unencrypted', tag);
  });

  it('do not treat unrelated words, or a typo in internal mail, as a request to encrypt', () => {
    for (const word of '[SECURITY] {security} secure {draft} {4711} {send_keys} {send_kyes}'.split(' '))
      assert.equal(outcome(`${word} Results`), 'unencrypted', word);
    assert.equal(outcome('{secrue}', wherePossible, { ...keyless, isOurs: true }), 'unencrypted');
  });
});

describe('other rule sets', () => {
  it('bounce a mistyped command that is also a filler word', () => {
    const ruleSet = { ...wherePossible, commands: { secure: '[confidential]', mistyped: '~secure' } };
    assert.equal(outcome('[send confidential]', ruleSet), 'mistyped-command');
  });

  it('know only the words that they define', () => {
    const ruleSet = { ...wherePossible, commands: { secure: 'secure', mistyped: 'oops' } };
    assert.equal(outcome('{encrypt}', ruleSet), 'unencrypted');
    assert.equal(outcome('{oops}', ruleSet), 'no-rule-matches');
  });

  it('encrypt on a mistyped {secure} if they have no rule for it', () => {
    const ruleSet = { ...wherePossible, commands: { secure: ['secure', 'sicher', 'veilig'] } };
    for (const subject of ['{secrue}', '[secure]', '[encrypted]'])
      assert.equal(outcome(subject, ruleSet), 'pdf');
    assert.equal(outcome('[SECURITY]', ruleSet), 'unencrypted');
  });

  it('map another product’s keyword only to the command for encryption', () => {
    const parseCommands = (subject: string, commands: Record<string, string[]>) => [
      ...commandFacts(withContextWords(findCommandCandidates(subject), subject, false), commands).commands,
    ];
    const commands = { secure: ['secure'], sign: ['secure', 'sign'], pdf: ['#encrypt'], typo: ['~sign'] };
    assert.deepEqual(parseCommands('(secure)', commands), ['secure']);
    assert.deepEqual(parseCommands('Sign: (sign) #sign', commands), []);
    assert.deepEqual(parseCommands('#encrypt', commands), ['pdf']);
    assert.deepEqual(parseCommands('(secure)', { sign: ['sign'] }), []);
  });

  it('do not let a keyword that an outsider can choose bypass a stricter rule', () => {
    const outgoing = { direction: 'outgoing' };
    const encrypt = (...methods: string[]) => ({ do: 'encrypt', methods, otherwise: 'back-to-sender' });
    const replyOutcome = (subject: string, general: object) => {
      const rules = [
        {
          name: 'Keyword',
          when: { all: [outgoing, { command: 'secure' }] },
          passes: [{ actions: [encrypt('smime', 'pdf')] }],
        },
        { name: 'General', when: outgoing, passes: [{ actions: [general] }] },
      ];
      return outcome(subject, compiled(rules, { commands: { secure: '[secure]' } }).source, keyless, true);
    };
    for (const subject of [
      'Re: Secure: Results',
      'Re: Loan (secured)',
      'Re: [Secure Message] A',
      'Re: {secrue}',
    ]) {
      assert.equal(replyOutcome(subject, { do: 'hold' }), 'quarantined', subject);
      assert.equal(replyOutcome(subject, encrypt('smime')), 'recipient-key-missing', subject);
      assert.equal(replyOutcome(subject, { do: 'nothing' }), 'pdf', subject);
    }
    assert.equal(replyOutcome('Re: [secure] Loan (secured)', encrypt('smime')), 'pdf');
  });

  it('bounce a mistyped command after # too', () => {
    const ruleSet = { ...wherePossible, commands: { secure: '#secure', mistyped: '~secure' } };
    assert.equal(outcome('#secrue', ruleSet), 'mistyped-command');
    assert.equal(outcome('#security #4711', ruleSet), 'unencrypted');
  });

  it('get a warning for misspellings of an undefined command', () => {
    assert.match(ruleWarnings([], { commands: { typo: '~secure' } }), /not defined/);
  });
});
