/** Writes a proof of delivery: a signed PDF with the signed statement and its timestamp attached. */
import type { Language } from '#domain/kernel/language.ts';
import { type DeliveryStatement, deliveryStatementSchema } from '#domain/mail/delivery-proof.ts';
import { getProofTexts, toDisplayText } from '#domain/mail/delivery-proof-text.ts';
import { PDF_LABELS } from '#domain/partners/pdf/standard-texts.ts';
import { toBuffer } from '#node/formats/crypto/cms/content.ts';
import { type SignRequest, signOpaque } from '#node/formats/crypto/cms/sign.ts';
import { readTimeStamp } from '#node/formats/crypto/time-stamp/token.ts';
import type { X509Certificate } from '#node/formats/crypto/x509/certificate.ts';
import { PdfDocument } from '#node/formats/pdf/document.ts';
import { addFileSpecification } from '#node/formats/pdf/embedded-file.ts';
import { createLayoutContext } from '#node/formats/pdf/layout/block.ts';
import { contentHeight, contentWidth } from '#node/formats/pdf/layout/page-flow.ts';
import { PAGE_FORMATS } from '#node/formats/pdf/page-formats.ts';
import { drawTextFooters } from '#node/formats/pdf/template-pages.ts';
import { TypefaceCache } from '#node/formats/pdf/text/typeface.ts';
import { PdfFile } from '#node/formats/pdf/write/pdf-file.ts';
import type { PdfRef } from '#node/formats/pdf/write/values.ts';
import { beginContainer, type ProofAttachments, signContainer } from './proof-container.ts';
import { buildProofBlocks } from './proof-pages.ts';

/** Typefaces are cached across proofs. */
const typefaces = new TypefaceCache();

/** Rejects a statement that no verifier would accept. */
export async function signStatement(statement: DeliveryStatement, signer: SignRequest): Promise<Buffer> {
  const text = escapeControls(JSON.stringify(deliveryStatementSchema.parse(statement), null, 2));
  const json = Buffer.from(`${text}\n`);
  return toBuffer(await signOpaque({ sizeBytes: json.length, chunks: () => [json] }, signer));
}

/** Escapes control and bidirectional characters, so that they cannot affect the terminal or editor of whoever reads the JSON. */
const escapeControls = (json: string): string =>
  json.replace(
    /[\u007f-\u009f\u2028-\u202e\u2066-\u2069]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );

export interface ProofPdfRequest extends ProofAttachments {
  readonly statement: DeliveryStatement;
  readonly language: Language;
  /** The signer that signed the statement. */
  readonly signer: SignRequest;
  readonly root: X509Certificate;
}

export async function writeProofPdf(request: ProofPdfRequest): Promise<Buffer> {
  const { statement, signedStatement, timeStampToken, language, signer, root } = request;
  const timeStamp = timeStampToken && readTimeStamp(timeStampToken, signedStatement);
  if (timeStampToken && !timeStamp) throw new Error('the timestamp does not cover the statement');

  const texts = getProofTexts(language);
  const format = PAGE_FORMATS.a4;
  const file = new PdfFile(null);
  const { signature, streams } = beginContainer(file, request, signer);
  const document = new PdfDocument(file, format);
  const context = createLayoutContext(typefaces, contentHeight(format));
  const blocks = buildProofBlocks({ statement, root, timeStamp }, texts);
  document.flow.startPage();
  document.flow.place(context.layOut(blocks, contentWidth(format), document.structure.add('Part')));
  document.bookmarks.push({ title: texts.title, page: 0, y: 0, children: [] });
  const title = `${texts.title}: ${toDisplayText(statement.recipient)}`;
  drawTextFooters(
    { document, context, format, labels: PDF_LABELS[language] },
    statement.isDemo ? texts.demo : title,
  );

  const attachments = new Map<string, PdfRef>();
  for (const [name, stream] of streams)
    attachments.set(name, addFileSpecification(file, stream, { name, relationship: 'Source' }));
  const metadata = { title, author: statement.gateway, language, createdMs: signer.signingTimeMs };
  const pdf = Buffer.concat(document.finish(metadata, attachments, signature));
  await signContainer(pdf, signer);
  return pdf;
}
