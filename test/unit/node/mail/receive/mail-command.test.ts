/** Arguments of MAIL FROM and RCPT TO. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { parseMail, parseRecipient } from '#node/mail/receive/mail-command.ts';

const HOST = 'gateway.example';
const WITHOUT_TLS = { requireTls: false };

function getStatus(text: string, kind: 'MAIL' | 'RCPT' = 'MAIL'): string {
  const parsed = kind === 'MAIL' ? parseMail(text, WITHOUT_TLS) : parseRecipient(text, false, HOST);
  return parsed.ok ? 'ok' : `${parsed.reply.code} ${parsed.reply.status}`;
}

describe('MAIL FROM', () => {
  it('is parsed with all its parameters', () => {
    const parsed = parseMail(
      ' from: <"a b"@Example.ORG>  size=12 BODY=8bitmime RET=full ENVID=QQ+3D1 SMTPUTF8',
      WITHOUT_TLS,
    );
    assert.deepEqual(parsed.ok && parsed.value, {
      sender: '"a b"@example.org',
      body: '8BITMIME',
      smtpUtf8: true,
      requireTls: false,
      dsn: { ret: 'FULL', envid: 'QQ=1' },
      declaredBytes: 12,
    });
    const nullSender = parseMail(' FROM:<>', WITHOUT_TLS);
    assert.equal(nullSender.ok && nullSender.value.sender, null);
  });

  it('is rejected with the matching reply code', () => {
    const invalidByStatus: Record<string, string[]> = {
      '501 5.1.7': [
        '',
        ' FROM',
        ' TO:<a@b.example>',
        ' FROM:a@b.example',
        ' FROM:<a@b.example',
        ' FROM:<a@b.example>x',
        ' FROM:<<a@b.example>>',
        ' FROM:<a@b@c.example>',
        ' FROM:<a>',
        ' FROM:<a b@c.example>',
        ' FROM:<a@b.example\u0007>',
      ],
      '501 5.5.4': [
        ' FROM:<> SIZE',
        ' FROM:<> SIZE=x',
        ' FROM:<> SIZE=1 SIZE=2',
        ' FROM:<> BODY=9BIT',
        ' FROM:<> BODY',
        ' FROM:<> RET=ALL',
        ' FROM:<> ENVID=+0A',
        ' FROM:<> ENVID=+4',
        ' FROM:<> SMTPUTF8=1',
        ` FROM:<> ENVID=${'x'.repeat(101)}`,
        ' FROM:<> =1',
        ' FROM:<> SIZE==1',
      ],
      '555 5.5.4': [' FROM:<> AUTH=<>', ' FROM:<> REQUIRETLS', ' FROM:<> NOTIFY=NEVER'],
    };
    for (const [status, texts] of Object.entries(invalidByStatus))
      for (const text of texts) assert.equal(getStatus(text), status, text);
  });
});

describe('a sender address in a form that real servers use', () => {
  for (const [path, address] of Object.entries({
    '@relay.example,@other.example:a@b.example': 'a@b.example',
    'bounce%a=x.example@List.example': 'bounce%a=x.example@list.example',
    'SRS0=x!y=tt=b.example=a@fwd.example': 'SRS0=x!y=tt=b.example=a@fwd.example',
    'first..last.@mobile.example': '"first..last."@mobile.example',
    'backup@file_server.b.example': 'backup@file_server.b.example',
    'a@b.example.': 'a@b.example',
  })) {
    it(`is accepted as <${path}>`, () => {
      const parsed = parseMail(` FROM:<${path}>`, WITHOUT_TLS);
      assert.equal(parsed.ok && parsed.value.sender, address);
    });
  }

  it('is parsed more leniently than a recipient, whose address selects keys and rules', () => {
    for (const path of ['a%x.example@b.example', 'x.example!a@b.example', 'a..b@c.example'])
      assert.equal(getStatus(` TO:<${path}>`, 'RCPT'), '501 5.1.3', path);
    const routed = parseRecipient(' TO:<@relay.example:a@b.example>', false, HOST);
    assert.equal(routed.ok && routed.value.address, 'a@b.example');
  });
});

describe('RCPT TO', () => {
  it('is parsed with its DSN parameters, including postmaster without a domain', () => {
    const parsed = parseRecipient(
      ' TO:<b@example.org> NOTIFY=delay,FAILURE ORCPT=RFC822;b+2Bc@x.example',
      false,
      HOST,
    );
    assert.deepEqual(parsed.ok && parsed.value, {
      address: 'b@example.org',
      notify: ['FAILURE', 'DELAY'],
      orcpt: 'rfc822;b+c@x.example',
    });
    const postmaster = parseRecipient(' TO:<PostMaster>', false, HOST);
    assert.equal(postmaster.ok && postmaster.value.address, `PostMaster@${HOST}`);
  });

  it('is rejected with the matching reply code', () => {
    for (const text of [' TO:<>', ' TO:<b>', ' FROM:<b@x.example>', ' TO:<b@x.example>NOTIFY=NEVER']) {
      assert.equal(getStatus(text, 'RCPT'), '501 5.1.3', text);
    }
    for (const parameter of [
      'NOTIFY=',
      'NOTIFY=NEVER,DELAY',
      'NOTIFY=DELAY,DELAY',
      'NOTIFY=X',
      'ORCPT=b',
      'ORCPT=rfc822;+7F',
    ]) {
      assert.equal(getStatus(` TO:<b@x.example> ${parameter}`, 'RCPT'), '501 5.5.4', parameter);
    }
    assert.equal(getStatus(' TO:<ä@x.example>', 'RCPT'), '553 5.6.7');
  });

  it('never throws and never lets a control character through, for any input (property)', async () => {
    const part = fc.constantFrom(
      ' ',
      ' TO:',
      ' FROM:',
      '<',
      '>',
      '"',
      '\\',
      '@',
      'a',
      '.example',
      '+0A',
      ' ORCPT=x;',
      ' ENVID=',
      '=',
    );
    const parameters = fc.array(fc.oneof(part, fc.string({ unit: 'binary', maxLength: 4 })), {
      maxLength: 12,
    });
    await fc.assert(
      fc.property(parameters, (parts) => {
        const text = parts.join('');
        for (const parsed of [parseMail(text, WITHOUT_TLS), parseRecipient(text, true, HOST)]) {
          if (parsed.ok) assert.doesNotMatch(JSON.stringify(parsed.value), /\\u00|\\[rnt]/);
        }
      }),
      { numRuns: 5000, seed: 20261123 },
    );
  });
});
