/** Builds messages for the tests of content inspection. */
import { toOctets } from '#domain/formats/mime/octets.ts';
import type { ContentQuery } from '#domain/policy/content/content-query.ts';
import type { Place } from '#domain/policy/content/inspection.ts';
import { inspectMessage } from '#node/formats/inspection/inspect-message.ts';
import type { DocumentPort } from '#node/formats/inspection/port.ts';
import { parseEntity } from '#test/support/domain/formats/mime/fixture.ts';

const QUERY: ContentQuery = {
  words: [{ name: null, entries: ['Überweisung', 'discharge letter'] }],
  patterns: ['/PAT-\\d{7}/'],
  detectors: [],
};

export const part = (fields: string, body: string): string => `${fields}\r\n\r\n${body}`;

export const encodedPart = (fields: string, content: Uint8Array | string): string =>
  part(
    `${fields}\r\nContent-Transfer-Encoding: base64`,
    Buffer.from(content).toString('base64').replace(/.{76}/g, '$&\r\n'),
  );

export const file = (name: string, content: Uint8Array | string, type = 'application/octet-stream'): string =>
  encodedPart(`Content-Type: ${type}\r\nContent-Disposition: attachment; filename="${name}"`, content);

export const text = (body: string): string => part('Content-Type: text/plain; charset=utf-8', body);

export function multipart(subtype: string, ...parts: string[]): string {
  const boundary = `part-${parts.join('').length}-`;
  const body = `${parts.map((entity) => `--${boundary}\r\n${entity}\r\n`).join('')}--${boundary}--\r\n`;
  return part(`Content-Type: multipart/${subtype}; boundary="${boundary}"`, body);
}

export const withFiles = (...files: string[]): string => multipart('mixed', text('Hello'), ...files);

/** Searches for patient numbers and two terms, and returns lines such as `body 2` and `attachments encrypted`. */
export async function findings(
  message: string,
  documents: DocumentPort,
  places: Place[] = ['subject', 'body', 'attachments'],
): Promise<string[]> {
  const octets = toOctets(Buffer.from(message));
  const [result] = await inspectMessage(octets, parseEntity(octets), [{ query: QUERY, in: places }], {
    documents,
  });
  return [
    ...Object.entries(result!.counts).flatMap(([place, counts]) =>
      Object.values(counts).map((count) => `${place} ${count}`),
    ),
    ...result!.unreadable.map(({ place, cause }) => `${place} ${cause}`),
  ];
}
