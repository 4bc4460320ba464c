/** The plan of the setup wizard, in sentences. The API calls demo mode `tryOut`, and a rule set template `book`. */

import i18next, { type TFunction } from 'i18next';
import type { Plan, SetupState } from './use-setup.ts';

type Sentence = string | false | null | undefined;

/** One sentence for each setting that changes. The values are those of the answers. */
function describeSettings(plan: Plan, state: SetupState, t: TFunction): Sentence[] {
  const { hostname, timeZone, mailServer, inbound, nextHop } = state.answers;
  const isChanged = (name: string): boolean => plan.settings.some((entry) => entry.name === name);
  const server = mailServer && 'host' in mailServer ? mailServer : null;
  const listen = state.answers.listen ?? (inbound && state.tryOut ? state.listen : null);
  return [
    isChanged('hostname') && hostname && t('setup.plan.hostname', { hostname }),
    isChanged('timeZone') && timeZone && t('setup.plan.timeZone', { timeZone }),
    isChanged('receive.listeners') && listen && t('setup.plan.listen', listen),
    isChanged('receive.listeners') && server && t('setup.plan.peers', { peers: server.peers.join(', ') }),
    isChanged('receive.listeners') &&
      inbound &&
      (inbound.kind === 'filter'
        ? t('setup.plan.filter', { peers: inbound.peers.join(', ') })
        : t('setup.plan.internet')),
    plan.inboundChecks !== null && t(plan.inboundChecks ? 'setup.plan.checksOn' : 'setup.plan.checksOff'),
    isChanged('send.routes') && server && t('setup.plan.inbound', { host: server.host, port: server.port }),
    isChanged('send.routes') && nextHop?.kind === 'mx' && t('setup.plan.mx'),
    isChanged('send.routes') &&
      nextHop?.kind === 'relay' &&
      t('setup.plan.relay', { host: nextHop.host, port: nextHop.port }),
  ];
}

function describeRules({ book: ruleSetTemplate, encryption, weakEvidence }: Plan, t: TFunction): Sentence[] {
  if (!encryption)
    return [ruleSetTemplate && t('setup.plan.book', { name: t(`setup.choice.${ruleSetTemplate}`) })];
  const { always, keyword, content, encryptUnreadable, senders, withoutKey, otherMail } = encryption;
  const conditions = [
    ...(keyword ? [t('setup.plan.when.keyword')] : []),
    ...content.map((name) => t(`setup.plan.when.${name}`)),
    ...(content.length > 0 && encryptUnreadable ? [t('setup.plan.when.unreadable')] : []),
    ...(senders.length > 0 ? [t('setup.plan.when.senders', { senders: senders.join(', ') })] : []),
  ];
  const selective = conditions.length > 0 ? 'setup.plan.encrypt' : 'setup.plan.encryptNothing';
  return [
    t(always ? 'setup.plan.encryptAll' : selective, {
      conditions: new Intl.ListFormat(i18next.language, { type: 'disjunction' }).format(conditions),
    }),
    t('setup.plan.withoutKey', { choice: t(`setup.choice.${withoutKey}`) }),
    weakEvidence && t(`setup.plan.weakEvidence.${weakEvidence}`),
    !always && t('setup.plan.otherMail', { choice: t(`setup.choice.${otherMail}`) }),
  ];
}

function describeWebmail({ webmailUrl, webmailCertificate }: Plan, t: TFunction): Sentence[] {
  return [
    webmailUrl?.after && t('setup.plan.webmail', { url: webmailUrl.after }),
    webmailCertificate &&
      t('setup.plan.certificate', {
        name: webmailCertificate.name,
        ca: new URL(webmailCertificate.directory).host,
      }),
  ];
}

function describeRemovals(plan: Plan, t: TFunction): Sentence[] {
  return [
    ...plan.removedDomains.map((domain) => t('setup.plan.removed', { domain })),
    plan.removesDemoRules && t('setup.plan.removedRules'),
    plan.webmailUrl?.after === null && t('setup.plan.removedWebmail', { url: plan.webmailUrl.before }),
    ...(['removedUsers', 'removedPartners', 'removedAccounts', 'removedServers'] as const)
      .filter((name) => plan[name].length > 0)
      .map((name) => t(`setup.plan.${name}`, { addresses: plan[name].join(', ') })),
  ];
}

export function describePlan(plan: Plan, state: SetupState, t: TFunction): string[] {
  const { company, language, responsiblePersons, authority, checkRecipients } = plan;
  return [
    company && t('setup.plan.company', { name: company }),
    language &&
      t('setup.plan.language', {
        language: t(`pdf.language.${language.language}`),
        domains: language.domains.join(', '),
      }),
    ...plan.addedDomains.map((domain) => t('setup.plan.added', { domain })),
    responsiblePersons &&
      t(responsiblePersons.length > 0 ? 'setup.plan.responsible' : 'setup.plan.nobodyResponsible', {
        addresses: responsiblePersons.join(', '),
      }),
    authority && t('setup.plan.authority', { name: authority }),
    plan.crlUrl && t('setup.plan.crl', { url: plan.crlUrl }),
    ...describeSettings(plan, state, t),
    ...describeRules(plan, t),
    checkRecipients && checkRecipients !== 'off' && t(`setup.plan.checkRecipients.${checkRecipients}`),
    ...describeWebmail(plan, t),
    ...describeRemovals(plan, t),
  ].filter((sentence): sentence is string => Boolean(sentence));
}

export function isPlanEmpty(plan: Plan): boolean {
  const changes = [
    plan.authority,
    plan.book,
    plan.encryption,
    plan.company,
    plan.language,
    plan.responsiblePersons,
    plan.inboundChecks,
    plan.webmailUrl,
    plan.webmailCertificate,
  ];
  return (
    !plan.leavesTryOut &&
    plan.settings.length + plan.addedDomains.length === 0 &&
    changes.every((change) => change === null)
  );
}
