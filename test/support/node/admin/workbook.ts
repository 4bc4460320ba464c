/** Writes Excel workbooks (ECMA-376) for import tests. */
import { buffer } from 'node:stream/consumers';
import { ZipFile } from 'yazl';

const RELATIONSHIPS = 'http://schemas.openxmlformats.org/officeDocument/2006/relationships';

export function buildZip(parts: Readonly<Record<string, string>>): Promise<Buffer> {
  const zip = new ZipFile();
  for (const [path, text] of Object.entries(parts)) zip.addBuffer(Buffer.from(text), path);
  zip.end();
  return buffer(zip.outputStream);
}

/** `sheets` has the XML inside each `worksheet` element, and `strings` that inside each shared string. */
export function buildWorkbook(
  sheets: Readonly<Record<string, string>>,
  strings: readonly string[] = [],
): Promise<Buffer> {
  const names = Object.keys(sheets);
  return buildZip({
    'xl/workbook.xml': `<workbook xmlns:r="${RELATIONSHIPS}"><sheets>${names
      .map((name, n) => `<sheet name="${name}" sheetId="${n + 1}" r:id="rId${n}"/>`)
      .join('')}</sheets></workbook>`,
    'xl/_rels/workbook.xml.rels': `<Relationships>${names
      .map(
        (_, n) =>
          `<Relationship Id="rId${n}" Type="${RELATIONSHIPS}/worksheet" Target="worksheets/s${n}.xml"/>`,
      )
      .join(
        '',
      )}<Relationship Id="s" Type="${RELATIONSHIPS}/sharedStrings" Target="/xl/sharedStrings.xml"/></Relationships>`,
    'xl/sharedStrings.xml': `<sst>${strings.map((text) => `<si>${text}</si>`).join('')}</sst>`,
    ...Object.fromEntries(
      names.map((name, n) => [`xl/worksheets/s${n}.xml`, `<worksheet>${sheets[name]}</worksheet>`]),
    ),
  });
}

/** A sheet with inline strings. */
export const buildSheet = (rows: readonly (readonly string[])[]): string =>
  `<sheetData>${rows
    .map(
      (cells) => `<row>${cells.map((text) => `<c t="inlineStr"><is><t>${text}</t></is></c>`).join('')}</row>`,
    )
    .join('')}</sheetData>`;
