/** A scripted LDAP server, for Active Directory behaviour that no free server has. */
import { createServer, type Socket } from 'node:net';
import { type Der, integer, octetString, sequence } from '#node/formats/crypto/asn1/der-writer.ts';
import {
  type Entry,
  entryMessage,
  PAGED_RESULTS,
  peekMessageSize,
  RESULT,
  readMessage,
  resultMessage,
  type SearchRequest,
} from '#node/partners/key-server/ldap/message.ts';

export interface Page {
  readonly entries: readonly Entry[];
  /** There is another page. */
  readonly isMore?: boolean;
  /** The connection closes after the entries. */
  readonly isCut?: boolean;
}

export interface ScriptedDirectory {
  readonly url: string;
  /** Since the start. */
  readonly connections: () => number;
  stop(): void;
}

/** `answer` responds to the nth search of a connection, counting from 0. */
export async function scriptedDirectory(
  answer: (search: SearchRequest, count: number) => Page,
): Promise<ScriptedDirectory> {
  const sockets: Socket[] = [];
  const server = createServer((socket) => {
    sockets.push(socket);
    let waiting = Buffer.alloc(0);
    let count = 0;
    socket.on('error', () => {});
    socket.on('data', (piece) => {
      waiting = Buffer.concat([waiting, piece]);
      for (
        let size = peekMessageSize(waiting);
        size !== null && size <= waiting.length;
        size = peekMessageSize(waiting)
      ) {
        const { id, request, responseTag: tag } = readMessage(waiting.subarray(0, size));
        waiting = waiting.subarray(size);
        if (request.kind !== 'search') {
          socket.write(resultMessage(id, tag, RESULT.success, ''));
          continue;
        }
        const { entries, isMore, isCut } = answer(request, count++);
        for (const entry of entries) socket.write(entryMessage(id, entry));
        if (isCut) socket.end();
        else socket.write(resultMessage(id, tag, RESULT.success, '', [pages(isMore ? 'more' : '')]));
      }
    });
  }).listen(0, '127.0.0.1');
  await new Promise((resolve) => server.once('listening', resolve));
  const { port } = server.address() as { port: number };
  return {
    url: `ldap://127.0.0.1:${port}`,
    connections: () => sockets.length,
    stop() {
      for (const socket of sockets) socket.destroy();
      server.close();
    },
  };
}

const pages = (cookie: string): Der =>
  sequence(
    octetString(Buffer.from(PAGED_RESULTS)),
    octetString(sequence(integer(0), octetString(Buffer.from(cookie)))),
  );
