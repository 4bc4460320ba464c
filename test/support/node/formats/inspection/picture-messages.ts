/** Puts a picture into each of the places where a message can have one. */
import { buffer } from 'node:stream/consumers';
import { ZipFile } from 'yazl';
import { encodedPart, file, multipart, part, withFiles } from './messages.ts';

export const REPORT = 'The committee met on Tuesday and approved the budget for the new car park. '.repeat(
  20,
);

export function zip(entries: Record<string, Buffer | string>): Promise<Buffer> {
  const archive = new ZipFile();
  for (const [name, content] of Object.entries(entries)) archive.addBuffer(Buffer.from(content), name);
  archive.end();
  return buffer(archive.outputStream);
}

export const withInlinePicture = (picture: Buffer): string =>
  multipart(
    'related',
    part('Content-Type: text/html', '<img src="cid:a">'),
    encodedPart('Content-Type: image/png; name=image001.png\r\nContent-ID: <a>', picture),
  );

export const inDataUrl = (picture: Buffer): string =>
  part('Content-Type: text/html', `<img src="data:image/png;base64,${picture.toString('base64')}">`);

export const withAttachedPictures = (...pictures: Buffer[]): string =>
  withFiles(...pictures.map((picture) => file('picture.png', picture, 'image/png')));

export const inArchive = async (picture: Buffer): Promise<string> =>
  withFiles(file('files.zip', await zip({ 'picture.png': picture })));

export async function inWord(picture: Buffer, text: string): Promise<string> {
  const document = await zip({
    '[Content_Types].xml': '<Types/>',
    'word/document.xml': `<w:document><w:body><w:p><w:r><w:t>${text}</w:t></w:r></w:p></w:body></w:document>`,
    'word/media/image1.png': picture,
  });
  return withFiles(file('letter.docx', document));
}

export const inRtf = (picture: Buffer, text: string): string =>
  withFiles(file('letter.rtf', `{\\rtf1 ${text}{\\pict ${picture.toString('hex')}}}`));
