/** What each procedure that is not in node/admin/server/api/disclosures.ts gives away, as somebody has judged who looked at its answer. */

/** They show a secret or take data out, and record it themselves, as this kind of event. */
export const RECORDS_ITSELF: Readonly<Record<string, string>> = {
  'authorities.saveKey': 'PrivateKeyExported',
  'backups.start': 'BackupBegun',
  'certificates.exportPrivate': 'PrivateKeyExported',
  'certificates.exportRevocation': 'RevocationExported',
  'certificates.recover': 'PrivateKeyExported',
  'devices.issueCertificate': 'CertificateIssued',
  'devices.newPassword': 'DevicePasswordSet',
  'directory.writeCertificates': 'DirectoryCertificatesWritten',
  'operators.create': 'OperatorAdded',
  'operators.resetPassword': 'OperatorPasswordChanged',
  'pdf.show': 'PdfPasswordShown',
  'session.addApp': 'OperatorRecoveryCodesMade',
  'session.addPasskey': 'OperatorRecoveryCodesMade',
  'session.beginApp': 'OperatorAppAdded', // Its secret is worth nothing before that.
  'session.renewRecoveryCodes': 'OperatorRecoveryCodesMade',
  'signIn.makeBreakGlass': 'BreakGlassChosen',
  'tokens.make': 'ApiTokenMade',
  'webmail.reopen': 'WebmailPasswordReset',
  'webmail.resetPassword': 'WebmailPasswordReset',
};

const names = (text: string): readonly string[] => text.trim().split(/\s+/);

/** Their answers hold no secret, and are no export: what a page shows, or nothing. */
export const GIVES_NOTHING_AWAY = names(`
  alarms.channels alarms.history alarms.setChannel alarms.removeChannel alarms.test
  approvals.list approvals.decide approvals.policy approvals.setPolicy
  audit.events audit.moment audit.difference audit.history
  authorities.list authorities.createIssuing authorities.removeKey authorities.lendKey authorities.undecided
  authorities.decide authorities.requestForPerson authorities.requests authorities.requestAuthority
  authorities.dropRequest authorities.installAuthority
  backups.state backups.stored backups.set
  settings.state settings.preview settings.changeNetwork settings.changeSystem
  setup.state setup.plan setup.answer setup.decline setup.check setup.carryOut setup.sendTestMail
  certificates.list certificates.get certificates.import certificates.look certificates.conflicts certificates.endings
  certificates.ownerNotices certificates.chooseOwnerNotices certificates.recoverable certificates.setTrust
  certificates.revoke certificates.renewKey certificates.chooseProfile certificates.assign certificates.unassign
  certificates.chooseTagMark certificates.createKeys
  checkpointStamps.state checkpointStamps.choose
  cloud.list cloud.add cloud.change cloud.remove cloud.changeWord cloud.dropOldWord cloud.setCertificate
  cloud.switchReturn cloud.sendBounce cloud.checkArrival
  cloudGuide.get cloudGuide.usualHosts cloudGuide.find
  cluster.status cluster.plan cluster.init cluster.drain cluster.draining cluster.takeOut cluster.remove
  cluster.replacePlan cluster.replace cluster.endReplacement cluster.recover
  upgrade.status upgrade.plan upgrade.begin upgrade.goOn upgrade.cancel
  decisions.replay decisions.compare
  deputies.list deputies.appoint deputies.dismiss
  devices.list devices.add devices.change devices.dropPasswords devices.trustCertificate devices.trustName
  devices.distrust devices.switch devices.remove
  directories.list directories.set directories.remove directories.test directories.preview directories.sync
  directory.lists directory.names directory.about directory.person directory.preview directory.read directory.import
  directory.remove directory.certificates directory.seats directory.limitSeats
  dkim.state dkim.look dkim.make dkim.use dkim.stop dkim.revoke dkim.chooseChecks
  domainKeys.list domainKeys.renew domainKeys.retire
  door.state door.setRules door.setLimits door.explain door.refused
  erasure.preview erasure.erase erasure.list
  imports.upload imports.start imports.state imports.unfinished
  issuance.profiles issuance.setProfile issuance.removeProfile issuance.reissue issuance.countReissue
  issuance.beginReissue issuance.pauseReissue issuance.resumeReissue issuance.cancelReissue
  issuers.list issuers.set issuers.remove issuers.request
  keyHome.status keyHome.move
  keySearch.state keySearch.set keySearch.find
  mailbox.list mailbox.get mailbox.sendSample mailbox.answerEncrypted mailbox.clear
  mails.list mails.get mails.flow
  network.view network.try network.keep network.undo
  notices.templates notices.preview notices.setTemplate notices.removeTemplate
  operators.list operators.setRoles operators.setScope operators.setEnabled
  organisations.list organisations.add organisations.remove organisations.giveDomain
  pdf.pairs pdf.pair pdf.reset pdf.resendNotice pdf.unlock pdf.statistics pdf.policy pdf.setPolicy pdf.templates
  pdf.preview pdf.setTemplate pdf.removeTemplate
  people.list people.enroll people.enrollList people.withdraw people.domains people.addDomain people.setDomainLanguage
  people.setRecipientCheck people.setPublished people.removeDomain
  policy.state policy.conditions policy.checkSource policy.sourceOf policy.explain policy.explainFile policy.saveDraft
  policy.discardDraft policy.publish policy.schedule policy.before policy.undo
  queue.list queue.queuedEverywhere queue.explainRoute queue.giveBack queue.applyToDomain queue.actOnDomain queue.retry queue.stop
  queue.remove queue.held queue.heldEverywhere queue.actOnHeld queue.digest queue.setDigest queue.release queue.drop
  residentKeys.read residentKeys.find residentKeys.choose
  roles.list roles.set roles.remove
  serverCertificates.list serverCertificates.upload serverCertificates.useOwnAuthority serverCertificates.order
  serverCertificates.stopOrdering
  session.signIn session.signOut session.current session.changePassword session.ways session.challenge
  session.beginAtProvider session.finishAtProvider session.confirm session.list session.end session.factors
  session.removeFactor
  signIn.state signIn.sessions signIn.setPolicy signIn.setProvider signIn.removeProvider signIn.bind signIn.removeFactor
  signIn.endSession signIn.acknowledgeBreakGlass
  status.overview
  system.machines system.setRunLevel system.restart system.setLogLevel
  timeStamps.servers timeStamps.try timeStamps.set timeStamps.remove
  tlsOut.check tlsOut.statistics tlsOut.reported
  tokens.list tokens.scopes tokens.revoke
  webmail.servers webmail.addServer webmail.removeServer webmail.policy webmail.setPolicy webmail.accounts
  webmail.history webmail.close webmail.removeSecondStep webmail.recall webmail.statistics
`);
