/** A rule, and a message that it quarantines only if Tesseract has read the attached picture. Needs poppler-utils. */
import { mailWith } from '#test/support/gateway/document-mail.ts';
import { drawText } from '#test/support/node/formats/inspection/draw-text.ts';
import { toPng } from '#test/support/node/formats/inspection/pictures.ts';

export const PICTURE_RULE = {
  name: 'Health data in pictures',
  when: { content: { words: ['asthma'], unreadable: 'no-match' } },
  passes: [{ actions: [{ do: 'hold', reason: 'found in the picture' }] }],
};

export const PICTURE_MAIL = mailWith('image/png', toPng(drawText(620, 400, 28, ['The diagnosis is asthma'])));
