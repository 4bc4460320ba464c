/** What would become of a mail, as the command line says it; the page has its own words for each (result-words.ts). */
import type { Copy, RecipientPlan } from '#domain/policy/plan.ts';

export function resultText(plan: RecipientPlan): string {
  if (plan.end.kind === 'hold') return `held: ${plan.end.reason}`;
  if (plan.end.kind === 'back-to-sender') return `back to the sender: ${plan.end.failure}`;
  if (plan.end.kind === 'deleted') return 'deleted';
  return plan.copies.map(copyText).join('; ');
}

export const copyText = (copy: Copy): string =>
  copy.linksFiles ? `${protectionText(copy)}, its files by webmail` : protectionText(copy);

function protectionText({ untouched, decrypt, protection }: Copy): string {
  if (untouched) return 'passed on as it is';
  if (protection.encrypt === 'pdf')
    return protection.sign ? 'encrypted PDF, its carrier signed' : 'encrypted PDF';
  if (protection.encrypt === 'webmail') return 'into the mailbox in webmail';
  if (protection.encrypt) return `encrypted by ${protection.encrypt}${protection.sign ? ', signed' : ''}`;
  if (protection.sign) return `signed by ${protection.sign}, not encrypted`;
  return decrypt ? 'opened and delivered' : 'in clear';
}
