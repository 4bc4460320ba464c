/** Texts for the content benchmark: what people write, and what makes a matcher work hardest. */
import { randomInt } from 'node:crypto';

const MESSAGE_TEXT = `Dear Ms Okafor,\r
\r
thank you for your message of 12 March 2026. We have moved the meeting to room 4.17, and the agenda now\r
includes the budget for the new wing. Herr Müller wird die Übersicht für das nächste Quartal vorstellen,\r
and we would be grateful if you could bring the drawings that we discussed last week. The contractor expects\r
to finish the roof before the summer, provided that the weather holds and the materials arrive on time.\r
If anything is unclear, please call +44 20 7946 0958 and quote order 48213907. Kind regards\r
\r
`;

const NOTE_TEXT = `Re: Mrs Lee, DOB 01/02/1950, MRN 1234567\r
This 76-year-old woman presented with chest pain and shortness of breath. She has a history of hypertension and\r
type 2 diabetes (E11.9), and takes metformin 500 mg twice daily. No evidence of pneumonia on the chest X-ray.\r
Die Patientin klagt über Schwindel; Z. n. Myokardinfarkt 2019, Sonographie des Abdomens unauffällig.\r
\r
`;

const ABSTRACT_TEXT = `We randomised 412 adults with type 2 diabetes to metformin or placebo, and followed them for two years in\r
nine centres. The groups were similar at baseline, and 94% of the participants completed the trial. Nausea was\r
more frequent with treatment (p < 0.01), whereas the incidence of stroke did not differ. Further studies should\r
examine whether these results hold for older patients, and what they mean for the cost of care in the long term.\r
\r
`;

const repeatToSize = (unit: string, size: number): string =>
  unit.repeat(Math.ceil(size / unit.length)).slice(0, size);

export const prose = (size: number): string => repeatToSize(MESSAGE_TEXT, size);

const pick = (characters: string): string => characters[randomInt(characters.length)]!;

/** Pronounceable, and in no dictionary. */
const inventWord = (): string =>
  Array.from({ length: 3 }, () => pick('bdfgklmnprstvz') + pick('aeiou')).join('') + pick('kqvz');

/** Prose in which every paragraph has its own names and numbers, and words that no earlier text had. */
export function freshProse(size: number): string {
  const paragraph = (): string =>
    MESSAGE_TEXT.replace(/Okafor|Müller/g, () => pick('BDGKLMNRST') + inventWord())
      .replace(/agenda|budget|wing|drawings|contractor|roof|weather|materials/g, inventWord)
      .replace(/(?<=room |7946 |order )[\d.]+(?=[,. ])/g, (number) =>
        number.replace(/\d/g, () => pick('123456789')),
      );
  return Array.from({ length: Math.ceil(size / MESSAGE_TEXT.length) + 1 }, paragraph)
    .join('')
    .slice(0, size);
}

export const clinicalNotes = (size: number): string => repeatToSize(NOTE_TEXT, size);

/** Dense with terms, but about no individual, so that a score has to weigh all of them. */
export const research = (size: number): string => repeatToSize(ABSTRACT_TEXT, size);

export const table = (size: number): string =>
  repeatToSize(
    'Date\tCustomer\tOrder\tAmount\n'.concat('2026-03-12\t48213907\t7730019284\t1520.75\n'.repeat(200)),
    size,
  );

export const HOSTILE: readonly ((size: number) => string)[] = [
  'a',
  '1 ',
  '4111 ',
  'DE11 ',
  'a-\n',
  '\u0301\u0323',
  'SSN,',
  'BSN 111222333 ',
  'PAT-1234567',
].map((unit) => (size) => repeatToSize(unit, size));

/** Marks and terms as dense as they can be, with too few points to end the search. */
export const denseSigns = (size: number): string => repeatToSize('he people eye ', size);
