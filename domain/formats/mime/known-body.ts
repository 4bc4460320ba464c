/** Gives an entity a new header without searching its body for delimiters again, which would read all of it. */
import { type Outcome, proceed } from '#domain/kernel/outcome.ts';
import { type Octets, sliceOctets } from './octets.ts';
import { type MimeEntity, parseMime } from './tree.ts';

/** Like `parseMime`, for `octets` that consist of any header, its empty line, and the unchanged body of `known`. */
export function parseWithKnownBody(octets: Octets, known: MimeEntity): Outcome<MimeEntity> {
  const offset = octets.sizeBytes - known.end;
  const isRegularMultipart = known.contentType.value.startsWith('multipart/') && known.defects.length === 0;
  const head = isRegularMultipart ? parseMime(sliceOctets(octets, 0, known.bodyStart + offset)) : null;
  if (head?.kind !== 'continue' || !opensSameMultipart(head.value, known)) return parseMime(octets);
  const { header, headerEnd, contentType, encoding } = head.value;
  return proceed({ ...shiftBody(known, offset), start: 0, header, headerEnd, contentType, encoding });
}

/** `head` was parsed from the header alone, so its missing parts and close delimiter are the only defects expected. */
const opensSameMultipart = (head: MimeEntity, known: MimeEntity): boolean =>
  head.bodyStart === head.end &&
  head.defects.join() === 'no-parts,not-closed' &&
  head.contentType.value === known.contentType.value &&
  head.contentType.parameters.get('boundary') === known.contentType.parameters.get('boundary');

const shiftBody = (entity: MimeEntity, offset: number): MimeEntity => ({
  ...entity,
  bodyStart: entity.bodyStart + offset,
  preambleEnd: entity.preambleEnd + offset,
  children: entity.children.map((child) => shiftEntity(child, offset)),
  epilogueStart: entity.epilogueStart + offset,
  end: entity.end + offset,
});

function shiftEntity(entity: MimeEntity, offset: number): MimeEntity {
  const { start, end, fields, malformed } = entity.header;
  return {
    ...shiftBody(entity, offset),
    start: entity.start + offset,
    headerEnd: entity.headerEnd + offset,
    header: {
      start: start + offset,
      end: end + offset,
      fields: fields.map((field) => field.shiftedBy(offset)),
      malformed: malformed.map((line) => ({
        ...line,
        start: line.start + offset,
        end: line.end + offset,
      })),
    },
  };
}
