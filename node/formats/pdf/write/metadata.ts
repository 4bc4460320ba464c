/**
 * The document's metadata as XMP (ISO 32000-2 §14.3.2), encrypted like everything else.
 */
import { Buffer } from 'node:buffer';
import { escapeHtml } from '#domain/kernel/text/escape-html.ts';

export interface DocumentMetadata {
  readonly title: string;
  readonly author: string;
  /** BCP 47 */
  readonly language: string;
  readonly createdMs: number;
}

/** XML 1.0 §2.2 forbids control characters. */
const escapeXml = (text: string): string =>
  escapeHtml(text)
    .toWellFormed()
    .replace(/[\u0000-\u0008\u000b\u000c\u000e-\u001f\ufffe\uffff]/g, '');

export function metadataXml({ title, author, language, createdMs }: DocumentMetadata): Uint8Array {
  const created = new Date(createdMs).toISOString();
  return Buffer.from(`<?xpacket begin="\ufeff" id="W5M0MpCehiHzreSzNTczkc9d"?>
<x:xmpmeta xmlns:x="adobe:ns:meta/"><rdf:RDF xmlns:rdf="http://www.w3.org/1999/02/22-rdf-syntax-ns#">
<rdf:Description rdf:about="" xmlns:dc="http://purl.org/dc/elements/1.1/" xmlns:xmp="http://ns.adobe.com/xap/1.0/">
<dc:title><rdf:Alt><rdf:li xml:lang="x-default">${escapeXml(title)}</rdf:li></rdf:Alt></dc:title>
<dc:creator><rdf:Seq><rdf:li>${escapeXml(author)}</rdf:li></rdf:Seq></dc:creator>
<dc:language><rdf:Bag><rdf:li>${escapeXml(language)}</rdf:li></rdf:Bag></dc:language>
<xmp:CreateDate>${created}</xmp:CreateDate><xmp:CreatorTool>Sealgate</xmp:CreatorTool>
</rdf:Description></rdf:RDF></x:xmpmeta>
<?xpacket end="r"?>`);
}
