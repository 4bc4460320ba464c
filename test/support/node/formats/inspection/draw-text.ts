/** Pictures of real text, drawn by Poppler. */
import { execFileSync } from 'node:child_process';
import { decodeGreyPicture, type GreyPicture } from '#node/formats/pictures/grey-picture.ts';

/** One point is one pixel. A tab starts the next column. */
export function drawText(width: number, height: number, size: number, lines: readonly string[]): GreyPicture {
  const content = lines.flatMap((line, row) =>
    line.split('\t').map((cell, column) => {
      const position = `${10 + column * size * 10} ${height - (row + 1) * size * 1.6}`;
      return `BT /F ${size} Tf ${position} Td (${cell}) Tj ET`;
    }),
  );
  const font = '<</Font<</F<</Type/Font/Subtype/Type1/BaseFont/Helvetica>>>>>>';
  const objects = [
    '<</Type/Catalog/Pages 2 0 R>>',
    '<</Type/Pages/Kids[3 0 R]/Count 1>>',
    `<</Type/Page/Parent 2 0 R/MediaBox[0 0 ${width} ${height}]/Resources${font}/Contents 4 0 R>>`,
    `<<>>stream\n${content.join('\n')}\nendstream`,
  ];
  const input = `%PDF-1.4\n${objects.map((object, i) => `${i + 1} 0 obj\n${object}\nendobj\n`).join('')}trailer<</Root 1 0 R>>`;
  return decodeGreyPicture(execFileSync('pdftoppm', ['-gray', '-r', '72', '-'], { input, stdio: 'pipe' }))!;
}
