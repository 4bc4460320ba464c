/** The LDAP protocol at the byte level: what no well-behaved client sends, and what a slow or hostile one does. */
import assert from 'node:assert/strict';
import { connect } from 'node:net';
import { after, before, describe, it } from 'node:test';
import { setImmediate as breath } from 'node:timers/promises';
import { Asn1Error } from '#node/formats/crypto/asn1/asn1-error.ts';
import { BerCursor } from '#node/formats/crypto/asn1/ber-reader.ts';
import {
  boolean,
  type Der,
  encodeDer,
  enumerated,
  integer,
  octetString,
  sequence,
  tlv,
} from '#node/formats/crypto/asn1/der-writer.ts';
import { peekMessageSize, readMessage } from '#node/partners/key-server/ldap/message.ts';
import { createDirectorySearch } from '#node/partners/key-server/ldap/search.ts';
import { START_TLS } from '#node/partners/key-server/ldap/server-entries.ts';
import type { PublicKeysPort, PublishedUser } from '#node/partners/key-server/lookup/port.ts';
import { fuzz, fuzzSeed } from '#test/support/fault/mutation.ts';
import {
  type RunningDirectory,
  runningDirectory,
} from '#test/support/node/partners/key-server/ldap/running-directory.ts';

const ALICE: PublishedUser = {
  address: 'alice@example.org',
  name: 'Alice',
  certificates: [{ der: Buffer.from('der'), chain: [] }],
  openPgp: null,
};
const keys: PublicKeysPort = {
  findByAddress: async ({ address }) => (address === ALICE.address ? ALICE : null),
  findByWebKeyName: async () => null,
  findByKeyId: async () => null,
  isPublished: async () => true,
  domainKeyDocument: async () => null,
  branding: async () => null,
  listCas: async () => null,
};

const text = (value: string): Der => octetString(Buffer.from(value));
const context = (number: number, ...parts: Der[]): Der => tlv(0xa0 | number, ...parts);
const message = (id: number, operation: Der): Buffer => encodeDer(sequence(integer(id), operation));
const equal = (value: string): Der => context(3, text('mail'), text(value));
const search = (id: number, filter: Der): Buffer => {
  const scope = [enumerated(2), enumerated(0)];
  const limits = [integer(0), integer(0)];
  return message(id, tlv(0x63, text(''), ...scope, ...limits, boolean(false), filter, sequence()));
};
const startTls = message(7, tlv(0x77, tlv(0x80, Buffer.from(START_TLS))));

/** The tags and result codes of the responses, until the server closes the connection. */
function readResponses(port: number, pieces: readonly Buffer[]): Promise<string[]> {
  return new Promise((resolve, reject) => {
    const socket = connect(port, '127.0.0.1');
    let bytes = Buffer.alloc(0);
    socket.on('data', (piece) => {
      bytes = Buffer.concat([bytes, piece]);
    });
    socket.on('error', reject);
    socket.on('close', () => resolve(describeResponses(bytes)));
    socket.setNoDelay(true);
    for (const piece of pieces) socket.write(piece);
  });
}

function describeResponses(bytes: Buffer): string[] {
  const found: string[] = [];
  for (let rest = bytes; rest.length > 0; rest = rest.subarray(peekMessageSize(rest) ?? rest.length)) {
    const parts = new BerCursor(rest).sequence();
    parts.number();
    const operation = parts.next();
    const isEntry = operation.tag === 0x64;
    found.push(isEntry ? 'entry' : `${operation.tag.toString(16)} ${operation.children().next().number()}`);
  }
  return found;
}

describe('the LDAP protocol', () => {
  let directory: RunningDirectory;
  before(async () => {
    directory = await runningDirectory(keys);
  });
  after(() => directory?.stop());
  const unbind = message(9, tlv(0x42));
  const sendRequests = (...pieces: Buffer[]): Promise<string[]> => readResponses(directory.port, pieces);

  it('accepts fragmented and pipelined messages, and answers them in order', async () => {
    const all = Buffer.concat([
      search(1, equal('alice@example.org')),
      search(2, equal('bob@example.org')),
      unbind,
    ]);
    const wanted = ['entry', '65 0', '65 0'];
    assert.deepEqual(await sendRequests(all), wanted);
    assert.deepEqual(await sendRequests(...[...all].map((byte) => Buffer.of(byte))), wanted);
  });

  it('disconnects a client that does not speak LDAP', async () => {
    const deep = Array.from({ length: 100 }).reduce<Der>(
      (inside) => context(2, inside),
      equal('a@b.example'),
    );
    const wrong = {
      HTTP: Buffer.from('GET / HTTP/1.1\r\n\r\n'),
      'a message of 2 GB': Buffer.from('3084ffffffff', 'hex'),
      'a message without an end': Buffer.from('3080020101', 'hex'),
      'no operation': message(1, tlv(0x7f - 1)),
      'a number of its own': message(0, tlv(0x60, integer(3), text(''), tlv(0x80))),
      'a filter in a filter in a filter': search(1, deep),
      'a filter of an unknown type': search(1, context(12)),
    };
    for (const [what, bytes] of Object.entries(wrong))
      assert.deepEqual(await sendRequests(bytes), ['78 2'], what);
  });

  it('supports neither SASL passwords nor other extensions', async () => {
    const sasl = message(1, tlv(0x60, integer(3), text(''), context(3, text('PLAIN'), text('\0a\0b'))));
    const whoAmI = message(2, tlv(0x77, tlv(0x80, Buffer.from('1.3.6.1.4.1.4203.1.11.3'))));
    assert.deepEqual(await sendRequests(sasl, whoAmI, unbind), ['61 7', '78 2']);
  });

  it('does not treat plaintext sent after StartTLS as encrypted', async () => {
    assert.deepEqual(await sendRequests(Buffer.concat([startTls, search(1, equal('alice@example.org'))])), [
      '78 0',
    ]);
  });

  it('does not wait forever for the next request or the rest of one', async (test) => {
    test.mock.timers.enable({ apis: ['setTimeout'] });
    for (const bytes of [unbind.subarray(0, 3), Buffer.alloc(0)]) {
      let isOver = false;
      const over = sendRequests(bytes).finally(() => {
        isOver = true;
      });
      while (!isOver) {
        test.mock.timers.tick(1000);
        await breath();
      }
      assert.deepEqual(await over, []);
    }
  });

  const seed = fuzzSeed(4511);
  it(`survives mutated input, seed ${seed}`, async () => {
    const all = createDirectorySearch(
      { keys, lookUp: async () => ({ kind: 'not-found' as const }) },
      () => true,
    );
    const like = context(4, text('mail'), sequence(tlv(0x80, Buffer.from('a')), tlv(0x81, Buffer.from('b'))));
    const rule = context(9, tlv(0x82, Buffer.from('mail')), tlv(0x83, Buffer.from('a@b.example')));
    const both = context(0, equal('a@b.example'), context(1, like, rule, tlv(0x87, Buffer.from('cn'))));
    const bind = message(1, tlv(0x60, integer(3), text('cn=x'), tlv(0x80, Buffer.from('secret'))));
    let read = 0;
    const feed = async (input: Buffer): Promise<void> => {
      try {
        const size = peekMessageSize(input);
        if (size === null || size > input.length) return;
        const { request } = readMessage(input.subarray(0, size));
        read += 1;
        if (request.kind === 'search') await all(request, '192.0.2.1');
      } catch (error) {
        if (!(error instanceof Asn1Error)) throw error;
      }
    };
    const corpus = [search(1, both), bind, startTls, unbind];
    const tokens = ['30', 'a0', '04', '0a', '80', '84ffffffff', '2a', '5c'].map((hex) =>
      Buffer.from(hex, 'hex'),
    );
    await fuzz({ cases: 5000, seed, corpus, tokens, feed });
    assert.ok(read > 50, `only ${read} read`);
  });
});
