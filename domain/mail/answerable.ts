/** Who gets what there is to tell about a mail, and whose PDF passwords it goes under. */
import type { ClassifiedMail } from './stages.ts';

/** The author where it is one of ours, who may have no envelope sender, or one that is a program's; null: nobody. */
export function answerableFor({ header, facts }: Pick<ClassifiedMail, 'header' | 'facts'>): string | null {
  return facts.author ?? header.envelope.sender;
}
