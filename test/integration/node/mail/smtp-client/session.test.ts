/**
 * The SMTP client's session against a scripted server, with and without pipelining.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { afterEach, describe, it } from 'node:test';
import { parseReplyResult } from '#node/mail/smtp-client/delivery-result.ts';
import {
  createCommandTimeouts,
  describeTls,
  openSession,
  type SmtpSession,
} from '#node/mail/smtp-client/session.ts';
import { type TransactionResult, transact } from '#node/mail/smtp-client/transaction.ts';
import {
  EXCHANGE,
  EXIM,
  type HopScript,
  type NextHop,
  nextHop,
  POSTFIX,
} from '#test/support/node/mail/send/next-hop.ts';
import { testCa } from '#test/support/node/mail/send/test-ca.ts';

const timeouts = createCommandTimeouts(20_000);
const CONTENT = Buffer.from('Subject: x\r\n\r\nx\r\n');
let hop: NextHop;
let session: SmtpSession;

afterEach(async () => {
  session?.socket.destroy();
  await hop.close();
});

async function connectToHop(script: HopScript): Promise<void> {
  hop = await nextHop(script);
  session = await openSession({
    socket: connect(hop.port, '127.0.0.1'),
    hostname: '127.0.0.1',
    port: hop.port,
    heloName: 'me.example',
    tls: 'never',
    tlsOptions: {},
    timeouts,
  });
}

function sendMessage(
  mailParameters = '',
  recipientParameters: readonly string[] = [],
  content = CONTENT,
): Promise<TransactionResult> {
  const transmission = {
    sender: 'a@x.example',
    addresses: ['b@y.example', 'c@y.example'],
    parameters: { mail: mailParameters, recipients: recipientParameters },
    asciiHeader: false,
    sevenBit: false,
    isBinary: false,
  };
  return transact(session, transmission, content, content.length, timeouts);
}

const formatResults = ({ results }: TransactionResult): string[] =>
  results.map(({ outcome, text }) => `${outcome}: ${text}`);

for (const ehlo of [['PIPELINING', 'DSN', 'SIZE 1234'], ['AUTH=LOGIN']]) {
  describe(`a session ${ehlo.includes('DSN') ? 'with' : 'without'} pipelining`, () => {
    it('records the advertised extensions with their parameters', async () => {
      await connectToHop({ ehlo });
      assert.equal(session.getExtension('DSN'), ehlo.includes('DSN') ? '' : null);
      assert.equal(session.getExtension('SIZE'), ehlo.includes('DSN') ? '1234' : null);
      assert.equal(session.getExtension('AUTH'), ehlo.includes('DSN') ? null : 'LOGIN');
    });

    it("adds each recipient's parameters, for one message only", async () => {
      await connectToHop({ ehlo });
      await sendMessage(' RET=HDRS', [' NOTIFY=NEVER', '']);
      await sendMessage();
      const size = ehlo.includes('DSN') ? ` SIZE=${CONTENT.length}` : '';
      assert.deepEqual(
        hop.lines.filter((line) => /^(MAIL|RCPT)/.test(line)),
        [
          `MAIL FROM:<a@x.example>${size} RET=HDRS`,
          'RCPT TO:<b@y.example> NOTIFY=NEVER',
          'RCPT TO:<c@y.example>',
          `MAIL FROM:<a@x.example>${size}`,
          'RCPT TO:<b@y.example>',
          'RCPT TO:<c@y.example>',
        ],
      );
      assert.equal(hop.mails.length, 2);
    });

    it('gives every recipient the reply to a rejected MAIL, whatever the replies to RCPT and DATA', async () => {
      const rejections = [
        [POSTFIX, '452 4.3.1 Insufficient system storage', 'deferred'],
        [EXCHANGE, '452 4.3.1 Insufficient system resources (UsedDiskSpace)', 'deferred'],
        [EXIM, '550 sender verify fail', 'refused'],
      ] as const;
      await connectToHop({ ehlo });
      for (const [disorder, rejection, outcome] of rejections) {
        hop.script = { ehlo, disorder, on: (line) => (line.startsWith('MAIL') ? rejection : undefined) };
        const result = await sendMessage();
        assert.deepEqual(formatResults(result), [`${outcome}: ${rejection}`, `${outcome}: ${rejection}`]);
        assert.equal(result.termination, 'replied');
      }
      hop.script = { ehlo };
      assert.deepEqual(formatResults(await sendMessage()), Array(2).fill('accepted: 250 2.0.0 Ok'));
      assert.equal(hop.sessions, 1);
    });

    it('reports the reply to a rejected MAIL even if the server then closes, or still accepts DATA', async () => {
      await connectToHop({
        ehlo,
        on: (line) => {
          if (line.startsWith('MAIL')) return '451 4.7.1 Service unavailable';
          return line.startsWith('RCPT') ? 'drop' : undefined;
        },
      });
      assert.deepEqual(
        formatResults(await sendMessage()),
        Array(2).fill('deferred: 451 4.7.1 Service unavailable'),
      );
      await hop.close();
      session.socket.destroy();
      await connectToHop({
        ehlo,
        on: (line) => {
          if (line.startsWith('MAIL')) return '550 5.7.1 no';
          return line === 'DATA' ? '354 go on' : undefined;
        },
      });
      assert.deepEqual(formatResults(await sendMessage()), Array(2).fill('refused: 550 5.7.1 no'));
      assert.equal(hop.mails.length, 0);
    });

    it("keeps a recipient's rejection if the content is rejected later", async () => {
      await connectToHop({
        ehlo,
        on: (line) => (line.startsWith('RCPT TO:<b@') ? '550-5.1.1 no b\r\n550 5.1.1 here' : undefined),
        body: () => '451 4.3.0 not now',
      });
      const result = await sendMessage();
      assert.deepEqual(formatResults(result), [
        'refused: 550-5.1.1 no b 550 5.1.1 here',
        'deferred: 451 4.3.0 not now',
      ]);
    });

    it('continues after all recipients were rejected, even if DATA is then accepted', async () => {
      for (const data of [undefined, '354 go on']) {
        await connectToHop({
          ehlo,
          on: (line) =>
            line.startsWith('RCPT') ? '451 4.7.1 Greylisted' : line === 'DATA' ? data : undefined,
          body: () => '554 5.5.1 no valid recipients',
        });
        assert.deepEqual(formatResults(await sendMessage()), Array(2).fill('deferred: 451 4.7.1 Greylisted'));
        hop.script = { ehlo };
        assert.deepEqual(formatResults(await sendMessage()), Array(2).fill('accepted: 250 2.0.0 Ok'));
        if (data === undefined) await hop.close();
      }
    });

    it('defers every recipient with 4.4.2 when the connection drops after the content', async () => {
      await connectToHop({ ehlo, body: () => 'drop' });
      const result = await sendMessage();
      assert.deepEqual(
        result.results.map(({ outcome, status }) => [outcome, status]),
        Array(2).fill(['deferred', '4.4.2']),
      );
      assert.equal(result.termination, 'lost');
    });

    it('treats 421 as the end of the session at any point', async () => {
      const closing = '421 4.4.2 mx.example Error: timeout exceeded';
      for (const verb of ['MAIL', 'RCPT', 'DATA', 'body']) {
        await connectToHop({
          ehlo,
          on: (line) => (line.startsWith(verb) ? closing : undefined),
          body: () => (verb === 'body' ? closing : undefined),
        });
        const result = await sendMessage();
        assert.deepEqual(formatResults(result), Array(2).fill(`deferred: ${closing}`), verb);
        assert.equal(result.termination, verb === 'body' ? 'lost' : 'lost-before-data', verb);
        assert.ok(session.socket.destroyed);
        if (verb !== 'body') await hop.close();
      }
    });

    it('stops sending a message that is rejected midway, and never sends its final dot', async () => {
      await connectToHop({ ehlo, midway: { afterBytes: 100_000, reply: '552 5.3.4 Message too big' } });
      const result = await sendMessage('', [], Buffer.alloc(30_000_000, `${'x'.repeat(70)}\r\n`));
      assert.deepEqual(formatResults(result), Array(2).fill('refused: 552 5.3.4 Message too big'));
      assert.equal(result.termination, 'lost');
      assert.equal(hop.mails.length, 0);
    });
  });
}

describe('a server on port 465', () => {
  it('gets implicit TLS', async () => {
    const ca = testCa();
    hop = await nextHop({ tlsAtOnce: ca.server('IP:127.0.0.1') });
    for (const tls of ['never', 'offered', 'required'] as const) {
      session = await openSession({
        socket: connect(hop.port, '127.0.0.1'),
        hostname: '127.0.0.1',
        port: 465, // The route's port; the test server listens on another.
        heloName: 'me.example',
        tls,
        tlsOptions: { ca: ca.pem },
        timeouts,
      });
      assert.match(describeTls(session) ?? '', /^TLSv1/);
      assert.deepEqual(formatResults(await sendMessage()), Array(2).fill('accepted: 250 2.0.0 Ok'));
      session.socket.destroy();
    }
    ca.remove();
  });
});

describe('a server that does not support EHLO', () => {
  it('is greeted with HELO, and gets its message without pipelining', async () => {
    for (const rejection of ['500 5.5.1 Command unrecognized', '502 EHLO not implemented']) {
      await connectToHop({ on: (line) => (line.startsWith('EHLO') ? rejection : undefined) });
      assert.equal(session.getExtension('PIPELINING'), null);
      assert.deepEqual(formatResults(await sendMessage()), Array(2).fill('accepted: 250 2.0.0 Ok'));
      assert.deepEqual(hop.lines.slice(0, 3), [
        'EHLO me.example',
        'HELO me.example',
        'MAIL FROM:<a@x.example>',
      ]);
      if (rejection.startsWith('500')) await hop.close();
    }
  });
});

describe('a reply', () => {
  const cases: [what: string, reply: string, isToRcpt: boolean, outcome: string, status: string][] = [
    ['with an enhanced code', '250 2.0.0 Ok', false, 'accepted', '2.0.0'],
    ['without an enhanced code', '250 Ok', false, 'accepted', '2.0.0'],
    ['about an unknown user', '550 5.1.1 unknown', true, 'refused', '5.1.1'],
    ['whose enhanced code contradicts its code', '550 4.1.1 odd', true, 'refused', '5.0.0'],
    ['of several lines', '450-4.2.1 first\n450 4.2.1 second', true, 'deferred', '4.2.1'],
    ['of 552 about too many recipients', '552 too many recipients', true, 'deferred', '4.5.3'],
    ['of 552 about a full mailbox', '552 5.2.2 mailbox full', true, 'refused', '5.2.2'],
    ['with an intermediate code', '354 what', false, 'deferred', '4.5.0'],
    ['without any text', '', false, 'deferred', '4.5.0'],
  ];
  for (const [what, reply, isToRcpt, outcome, status] of cases) {
    it(`${what} counts as ${outcome}, ${status}`, () => {
      const result = parseReplyResult(reply, isToRcpt);
      assert.equal(result.outcome, outcome);
      assert.equal(result.status, status);
      assert.doesNotMatch(result.text, /[\r\n]/);
    });
  }
});
