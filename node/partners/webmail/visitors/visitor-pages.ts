/** The contact page, the page of an upload link, and the page on which its owner revokes it. */
import { CODE_VALID_MINUTES } from '#domain/partners/one-time-code.ts';
import { type ComposeLimits, composeForm } from '#node/partners/page-kit/compose-form.ts';
import { alertBox, type PageContext, page, unsentText, withDate } from '#node/partners/page-kit/frame.ts';
import { Html, html } from '#node/partners/page-kit/html.ts';
import { codeField } from '#node/partners/page-kit/secret-fields.ts';
import type {
  MANAGE_UPLOAD_LINK,
  OpenPass,
  ResultOf,
} from '#node/partners/webmail/protocol/visitor-requests.ts';
import { visitorTexts } from './texts.ts';

const optionalAlert = (error: string | null): Html | null => (error === null ? null : alertBox(error));

export interface StartForm {
  /** The path of the domain's contact page, relative to the root. */
  readonly path: string;
  readonly labels: readonly string[];
  readonly label: string;
  readonly address: string;
}

export function startPage(context: PageContext, form: StartForm, error: string | null): string {
  const t = visitorTexts(context.language);
  const { path, labels, address } = form;
  const choices = labels.map((label) => {
    const isSelected = label === form.label || labels.length === 1;
    return html`<label class="person"><input type="radio" name="mailbox" value="${label}" required${isSelected && new Html(' checked')}> <span>${label}</span></label>`;
  });
  return page(
    context,
    t('contact.title'),
    html`${optionalAlert(error)}
<p>${t('contact.lead')}</p>
<form method="post" action="${context.root}${path}" class="stack">
<fieldset class="people"><legend>${t('contact.mailbox')}</legend>${choices}</fieldset>
<label for="address">${t('contact.address')}</label>
<input id="address" name="address" type="text" inputmode="email" autocomplete="email" autocapitalize="none" spellcheck="false" maxlength="320" value="${address}" aria-describedby="why" required>
<p id="why" class="hint">${t('contact.addressHint')}</p>
<button type="submit">${t('contact.sendCode')}</button>
</form>`,
  );
}

export function codePage(
  context: PageContext,
  form: Omit<StartForm, 'labels'>,
  error: string | null,
): string {
  const { language, root } = context;
  const t = visitorTexts(language);
  const { path, label, address } = form;
  return page(
    context,
    t('contact.codeTitle'),
    html`${optionalAlert(error)}
<p>${t('contact.codeLead', { address })}</p>
<form method="post" action="${root}${path}/code" class="stack">
${codeField(language, { hint: t('contact.codeHint', { minutes: CODE_VALID_MINUTES }) })}
<button type="submit">${t('common.continue')}</button>
</form>
<form method="post" action="${root}${path}" class="ways">
<input type="hidden" name="mailbox" value="${label}">
<input type="hidden" name="address" value="${address}">
<button type="submit" class="quiet">${t('contact.newCode')}</button>
<a href="${root}${path}">${t('contact.otherAddress')}</a>
</form>`,
  );
}

export interface WriteForm {
  /** The form's own path, relative to the root. */
  readonly path: string;
  /** The path at which the address can be confirmed again; null for an upload link. */
  readonly startPath: string | null;
  readonly pass: OpenPass;
  readonly limits: ComposeLimits;
  readonly formToken: string;
  readonly submission: string;
  /** What the visitor has entered. */
  readonly fields: URLSearchParams;
}

export function writePage(context: PageContext, form: WriteForm, error: string | null): string {
  const { language, root } = context;
  const t = visitorTexts(language);
  const { startPath, pass, formToken, fields } = form;
  const nameAndSubject = html`<label for="name">${t('contact.name')}</label>
<input id="name" name="name" type="text" autocomplete="name" maxlength="100" value="${fields.get('name') ?? ''}">
<label for="subject">${t('common.subject')}</label>
<input id="subject" name="subject" type="text" autocomplete="off" maxlength="200" value="${fields.get('subject') ?? ''}">`;
  // An upload link is for files, whose button should be on a phone's first screen.
  const layout = startPath === null ? { rows: 2 } : { above: nameAndSubject };
  const lead =
    startPath === null && withDate(language, t('upload.lead', { date: '{{date}}' }), pass.expiresAtMs);
  return page(
    context,
    t(startPath === null ? 'upload.title' : 'contact.writeTitle'),
    html`${optionalAlert(error)}${lead && html`<p>${lead}</p>`}
<dl class="about"><dt>${t('contact.from')}</dt><dd>${pass.from}</dd><dt>${t('contact.to')}</dt><dd>${pass.name}</dd></dl>
${composeForm(context, form.limits, {
  action: `${root}${form.path}`,
  formToken,
  storageKey: formToken,
  session: formToken,
  ...layout,
  submission: form.submission,
  message: fields.get('message') ?? '',
  sessionEndedText: t('contact.ended'),
  ...(startPath !== null && { signInUrl: `${root}${startPath}` }),
})}`,
  );
}

export function sentPage(
  context: PageContext,
  { path, startPath }: Pick<WriteForm, 'path' | 'startPath'>,
  isPending: boolean,
): string {
  const t = visitorTexts(context.language);
  const { root } = context;
  const writeAgainLink = html`<a class="button" href="${root}${path}">${t(startPath === null ? 'upload.again' : 'contact.again')}</a>`;
  const signOut = html`<form method="post" action="${root}${startPath}/sign-out"><button type="submit" class="quiet">${t('common.signOut')}</button></form>`;
  return page(
    context,
    t('contact.sentTitle'),
    html`<p class="success" role="status">${t(isPending ? 'contact.pending' : 'contact.sent')}</p>
<div class="ways">${writeAgainLink}${startPath !== null && signOut}</div>`,
  );
}

type Problem = 'noPage' | 'unavailable' | 'linkClosed' | 'ended' | 'otherForm' | 'notRevoked';

/** `message` is a text that could not be sent, and `startPath` the page on which to start again. */
export function problemPage(
  context: PageContext,
  problem: Problem,
  { message = '', startPath = null }: { message?: string; startPath?: string | null } = {},
): string {
  const t = visitorTexts(context.language);
  return page(
    context,
    t(`problems.${problem}.title`),
    html`${alertBox(t(`problems.${problem}.text`))}
${message !== '' && unsentText(context, message)}
${startPath !== null && html`<p><a href="${context.root}${startPath}" target="_blank">${t('contact.confirmAgain')}</a></p>`}`,
  );
}

export function revokePage(
  context: PageContext,
  path: string,
  link: Exclude<ResultOf<typeof MANAGE_UPLOAD_LINK>, { kind: 'unknown' }>,
): string {
  const { language, root } = context;
  const t = visitorTexts(language);
  const { kind, issuedTo, expiresAtMs } = link;
  const form = html`<form method="post" action="${root}${path}" class="stack"><button type="submit">${t('revoke.button')}</button></form>`;
  return page(
    context,
    t(`revoke.${kind}.title`),
    html`<dl class="about"><dt>${t('revoke.issuedTo')}</dt><dd>${issuedTo}</dd></dl>
<p role="status">${kind === 'active' ? withDate(language, t('revoke.active.text', { date: '{{date}}' }), expiresAtMs) : t(`revoke.${kind}.text`)}</p>
${kind === 'active' && form}`,
  );
}
