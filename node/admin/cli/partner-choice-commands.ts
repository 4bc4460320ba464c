/** `sealgate certs tags` and `certs profile`: how mail to a partner is encrypted, whichever certificate is used. */
import { type Command, needed, UsageError } from './command.ts';

export const certsTags: Command = {
  usage: 'certs tags DOMAIN +|-|none --reason TEXT',
  does: 'whether mail to name+tag@DOMAIN is encrypted to name@DOMAIN (default: +)',
  options: ['reason'],
  async run(context) {
    const [domain, mark] = context.words;
    if (!domain || !mark) throw new UsageError('a domain and a mark (+, - or none) are needed');
    const reason = needed(context, 'reason');
    await context.admin.change('certificates.chooseTagMark', { domain, mark, reason });
    context.print({ domain, mark }, ['done']);
    return true;
  },
};

export const certsProfile: Command = {
  usage:
    'certs profile ADDRESS|DOMAIN PROFILE [--sign-form clear|opaque|rules] [--subject hidden|rules] --reason TEXT',
  does: 'S/MIME algorithms for a partner; PROFILE: automatic (as its program announced), strong, compatible, post-quantum, energy-market, energy-market-cbc',
  options: ['sign-form', 'subject', 'reason'],
  async run(context) {
    const [address, profile] = context.words;
    if (!address || !profile) throw new UsageError('an address or a domain, and a profile are needed');
    const { 'sign-form': signForm, subject: headers } = context.options;
    const choice = { address, profile, ...(signForm && { signForm }), ...(headers && { headers }) };
    await context.admin.change('certificates.chooseProfile', {
      ...choice,
      reason: needed(context, 'reason'),
    });
    context.print(choice, ['done']);
    return true;
  },
};
