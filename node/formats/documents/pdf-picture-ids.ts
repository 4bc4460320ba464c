/**
 * Lists the pictures that a PDF stores, without parsing it. They are streams, so their dictionaries are neither compressed nor
 * encrypted. Pictures that are part of a page's content are not listed.
 */

const TOKEN =
  /(?<!\d)(\d{1,10})\s{1,2}\d{1,5}\s{1,2}obj|\/S?Mask\s{1,8}(\d{1,10})\s|\/Subtype\s{0,8}\/Image/g;

/** Returns their object numbers. The mask of a picture is not a picture of its own. */
export function listPictureIds(pdf: Buffer): Set<number> {
  const pictures = new Set<number>();
  const masks = new Set<number>();
  let current = 0;
  for (const [, object, mask] of pdf.toString('latin1').matchAll(TOKEN)) {
    if (object !== undefined) current = Number(object);
    else if (mask !== undefined) masks.add(Number(mask));
    else pictures.add(current);
  }
  return pictures.difference(masks);
}
