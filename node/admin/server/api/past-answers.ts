/**
 * What a `read` procedure answers when the request names a past moment. One that is not named here is refused, like every `change`.
 * A test asks whoever adds a `read` to put it into one of the lists.
 */

/** The request's moment: a position of the log or a time (node/admin/audit/moment.ts). */
export const AT_HEADER = 'x-sealgate-at';

const names = (text: string): ReadonlySet<string> => new Set(text.trim().split(/\s+/));

/** Answered from the log as it was. The adapter takes its time from `nowMs` or `clockOf`, and needs nothing but the log. */
export const AS_IT_WAS = names(`
  alarms.channels
  approvals.list approvals.policy
  audit.events audit.history
  authorities.list authorities.requests
  backups.state
  certificates.list certificates.get certificates.export certificates.exportMany certificates.conflicts
  certificates.endings certificates.ownerNotices certificates.recoverable
  checkpointStamps.state
  cloud.list cloudGuide.get cloudGuide.usualHosts
  deputies.list
  devices.list
  directories.list
  directory.lists directory.names directory.seats directory.about directory.person
  dkim.state
  domainKeys.list
  door.state door.explain
  erasure.list
  issuance.profiles issuance.reissue issuance.countReissue
  issuers.list
  keyHome.status
  keySearch.state
  notices.templates notices.preview
  operators.list
  organisations.list
  pdf.pairs pdf.pair pdf.statistics pdf.policy pdf.templates pdf.preview
  people.list people.domains
  policy.before policy.state policy.conditions policy.checkSource policy.sourceOf
  queue.digest
  residentKeys.read
  roles.list
  signIn.state signIn.sessions
  timeStamps.servers
  tokens.list tokens.scopes
  webmail.servers webmail.policy webmail.accounts webmail.history
`);

/** The request's moment means nothing to them: they are about the caller, or name their moments themselves. */
export const AT_ANY_TIME = names(`
  audit.moment audit.difference
  session.current session.ways session.list session.factors
`);

/** Refused: queues, traces, processes, and whatever asks a server. None of it is in the log. */
export const ONLY_NOW = names(`
  alarms.history
  authorities.undecided
  backups.stored backups.supportBundle
  cloudGuide.find
  cluster.status cluster.plan cluster.draining cluster.replacePlan
  decisions.replay decisions.compare
  directory.preview
  dkim.look
  door.refused
  erasure.preview erasure.proof
  imports.state imports.unfinished imports.report
  logExport.begin
  mailbox.list mailbox.get
  mails.list mails.get mails.flow
  policy.explain policy.explainFile
  queue.list queue.queuedEverywhere queue.explainRoute queue.held queue.heldEverywhere queue.outline
  settings.state settings.preview
  setup.state setup.plan
  status.overview
  system.machines serverCertificates.list network.view
  timeStamps.try
  tlsOut.check tlsOut.statistics tlsOut.reported
  upgrade.status upgrade.plan
  webmail.statistics
`);
