/** The content of messages with a cover note and an attachment of a kind that people send. */
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { deflateSync } from 'node:zlib';
import { zip } from '#test/support/node/formats/inspection/picture-messages.ts';
import { drawPhoto, toJpeg } from '#test/support/node/formats/inspection/pictures.ts';
import { freshProse } from './content-texts.ts';
import { coverNote } from './ordinary-mail.ts';
import { entityWith, randomAttachment } from './sample-messages.ts';

/** Compressed, it is most of a PDF of 300 KB on the wire. */
const FONT = '/usr/share/fonts/truetype/dejavu/DejaVuSerif.ttf';
export const PDF_NAME = 'offer.pdf';
const PAGE_CHARACTERS = 3000;
const PDF_PAGES = 3;
const WORD_PAGES = 10;
const WORD_TYPE = 'application/vnd.openxmlformats-officedocument.wordprocessingml.document';

const pageLines = (): string[] => freshProse(PAGE_CHARACTERS).split('\r\n');

function pdfStream(content: Buffer, entries = ''): string {
  const data = deflateSync(content).toString('latin1');
  return `<</Filter/FlateDecode/Length ${data.length}${entries}>>\nstream\n${data}\nendstream`;
}

function pdfFile(objects: readonly string[]): Buffer {
  let file = '%PDF-1.4\n';
  let table = `xref\n0 ${objects.length + 1}\n0000000000 65535 f \n`;
  for (const [i, object] of objects.entries()) {
    table += `${String(file.length).padStart(10, '0')} 00000 n \n`;
    file += `${i + 1} 0 obj\n${object}\nendobj\n`;
  }
  const trailer = `trailer\n<</Size ${objects.length + 1}/Root 1 0 R>>\nstartxref\n${file.length}\n%%EOF\n`;
  return Buffer.from(file + table + trailer, 'latin1');
}

/** Three pages of text with an embedded font, as a word processor exports them. `ending` is the last line. */
export function withPdf(ending = ''): string {
  const font = Buffer.concat([readFileSync(FONT), randomBytes(16)]); // No two files embed the same bytes.
  const FIRST_PAGE = 6;
  const numbers = Array.from({ length: PDF_PAGES }, (_, page) => FIRST_PAGE + 2 * page);
  const pages = numbers.flatMap((number) => {
    const lines = [...pageLines(), number === numbers.at(-1) ? ending : ''];
    const content = `BT /F 8 Tf 14 TL 40 800 Td\n${lines.map((line) => `(${line}) '\n`).join('')}ET`;
    return [
      `<</Type/Page/Parent 2 0 R/MediaBox[0 0 595 842]/Contents ${number + 1} 0 R/Resources<</Font<</F 3 0 R>>>>>>`,
      pdfStream(Buffer.from(content, 'latin1')),
    ];
  });
  const file = pdfFile([
    '<</Type/Catalog/Pages 2 0 R>>',
    `<</Type/Pages/Kids[${numbers.map((number) => `${number} 0 R`).join(' ')}]/Count ${PDF_PAGES}>>`,
    '<</Type/Font/Subtype/TrueType/BaseFont/DejaVuSerif/Encoding/WinAnsiEncoding/FontDescriptor 4 0 R' +
      `/FirstChar 32/LastChar 255/Widths[${'550 '.repeat(224)}]>>`,
    '<</Type/FontDescriptor/FontName/DejaVuSerif/Flags 34/FontBBox[-770 -347 2105 1109]/ItalicAngle 0' +
      '/Ascent 928/Descent -236/CapHeight 729/StemV 80/FontFile2 5 0 R>>',
    pdfStream(font, `/Length1 ${font.length}`),
    ...pages,
  ]);
  return entityWith(file, coverNote(), { name: PDF_NAME, type: 'application/pdf' });
}

/** Ten pages of text. The rest of the size is an embedded font, for which random bytes stand in. */
export async function withWordFile(sizeBytes: number, ending = ''): Promise<string> {
  const lines = [...Array.from({ length: WORD_PAGES }, pageLines).flat(), ending];
  const paragraphs = lines.map(
    (line) => `<w:p><w:r><w:rPr><w:lang w:val="en-GB"/></w:rPr><w:t>${line}</w:t></w:r></w:p>`,
  );
  const file = await zip({
    '[Content_Types].xml': '<Types/>',
    'word/document.xml': `<w:document><w:body>${paragraphs.join('')}</w:body></w:document>`,
    'word/fonts/font1.odttf': randomAttachment(sizeBytes),
  });
  return entityWith(file, coverNote(), { name: 'report.docx', type: WORD_TYPE });
}

/** No content rule can read it. */
export function withVideo(sizeBytes: number): string {
  const file = randomAttachment(sizeBytes);
  file.write('\0\0\0\x18ftypmp42\0\0\0\0mp42isom', 'latin1');
  return entityWith(file, coverNote(), { name: 'visit.mp4', type: 'video/mp4' });
}

/** Photos of 3 megapixels. Each has its own comment, because the gateway remembers what it has read in a picture. */
export function withPhotos(count: number): string[] {
  const photo = toJpeg(drawPhoto(2000, 1500));
  return Array.from({ length: count }, () => {
    const comment = Buffer.concat([Buffer.from([0xff, 0xfe, 0, 18]), randomBytes(16)]);
    const file = Buffer.concat([photo.subarray(0, 2), comment, photo.subarray(2)]);
    return entityWith(file, coverNote(), { name: 'photo.jpg', type: 'image/jpeg' });
  });
}
