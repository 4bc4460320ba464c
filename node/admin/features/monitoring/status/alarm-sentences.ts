/** The English sentence of each alarm that follows from the status: for `sealgate status`, and for the channels of alarms. */

import type { Alarm, AlarmCode } from './alarms.ts';

const counted = (count: unknown, one: string, more: string): string =>
  `${count} ${Number(count) === 1 ? one : more}`;

/** docs/operations/monitoring.md says more. */
export const SENTENCES: Readonly<Record<AlarmCode, (facts: Alarm['facts']) => string>> = {
  'process-down': ({ name, detail }) =>
    `the process ${name} is not running (${detail}); it is started again automatically; if it does not come back, read its log messages`,
  'process-starting': ({ name }) => `the process ${name} is starting`,
  'hsm-not-ready': () =>
    'the hardware security module is not ready, and what needs its keys waits: sealgate hsm status',
  'setting-ignored': ({ place, problem }) =>
    `${place}: ${problem}; correct the setting, then restart the gateway`,
  'log-unreachable': () =>
    'the log cannot be reached: no changes can be made; check the process ledger and its disk',
  'log-damaged': ({ position }) =>
    `the log is damaged at position ${position}: no changes can be made; restore it from a backup, and keep the damaged copy`,
  'log-not-writable': ({ reason }) => `no changes can be made: ${reason}`,
  'log-notice': ({ notice }) => `a notice from the log: ${notice}`,
  'gateway-gone': ({ names }) =>
    `no answer from ${names}; mail flows on the other gateways, which also deliver what it had accepted; start it again, or replace it: sealgate cluster`,
  'witness-gone': ({ names }) =>
    `no answer from the witness ${names}; start it again, or replace it: if one more gateway fails, no changes can be made`,
  'one-copy': () => 'mail has no second copy, because no other gateway answers; start another gateway again',
  'no-second-copy': () =>
    'no mail is accepted, because no other gateway answers that could take the second copy: senders are asked to try again later; start another gateway, or set spool.shadow to prefer',
  'pair-apart': ({ reason }) =>
    `the other gateway cannot be reached: no changes can be made (${reason}); mail flows with the last known rules and keys`,
  'no-majority': ({ reason }) =>
    `this gateway is cut off from the majority of the cluster: no changes can be made (${reason}); mail flows with the last known rules and keys`,
  'cut-off': ({ reason }) =>
    `this gateway is cut off from all others: no mail is accepted, and no changes can be made (${reason}); senders are asked to try again later; repair the network, or set spool.shadow to prefer`,
  superseded: ({ reason }) =>
    `the cluster went on without this gateway: ${reason}; it accepts and delivers no mail until it joins again`,
  'engine-large': ({ megabytes, quota, heldBy }) =>
    `the database of the cluster (etcd) is growing: ${megabytes} of ${quota} MB; when it is full, no changes can be made${heldBy === '' ? '' : `; it keeps changes for ${heldBy}`}: sealgate cluster`,
  'engine-down': ({ reason }) =>
    `the database of the cluster (etcd) keeps stopping on this gateway: ${reason}`,
  'gateway-twice': ({ name, hosts }) =>
    `two machines run as ${name} (${hosts}): stop the one with the copied data folder, and remove that folder`,
  'spool-nearly-full': ({ megabytes }) =>
    `only ${megabytes} MB are left for accepted mail, on the disk of the data folder`,
  'mails-damaged': ({ count }) =>
    `${counted(count, 'mail cannot be read; its file is', 'mails cannot be read; their files are')} kept: sealgate queue held`,
  'mails-held': ({ count }) =>
    `${counted(count, 'mail is', 'mails are')} held for a decision: sealgate queue held`,
  'cloud-not-proven': ({ server, problem }) =>
    `a mail server came from the addresses of the cloud of ${server}, but ${problem}: its mail counts as from outside`,
  'keys-undecided': ({ count, address }) =>
    `${counted(count, 'key or certificate that came with mail waits', 'keys or certificates that came with mail wait')} for your decision, the first of ${address}: sealgate certs --search ${address}, then certs trust or distrust`,
  'authority-list-ending': ({ name, day }) =>
    `the revocation list of ${name} ends on ${day}: sealgate authorities; if its key is in a safe, use authorities use-key`,
  'authority-list-incomplete': ({ name }) =>
    `a revocation is not on the list of ${name} yet, because its key is in a safe: sealgate authorities use-key`,
  'authority-ending': ({ name, day }) =>
    `the authority ${name} ends on ${day}, and its certificates with it: sealgate authorities create`,
  'certificate-ending': ({ count, what, day }) =>
    `${counted(count, 'certificate ends soon and needs you', 'certificates end soon and need you')}, the first is ${what} on ${day}: sealgate certs ending`,
  'seats-nearly-taken': ({ taken, limit }) => `${taken} of ${limit} seats are taken`,
  'seats-exceeded': ({ taken, limit }) =>
    `there are ${taken} people for ${limit} seats; mail goes on as before (sealgate people seats)`,
  'directory-waiting': ({ name }) =>
    `the directory ${name} waits until you have seen what it changes: sealgate directories preview ${name}`,
  'directory-halted': ({ name, why }) =>
    `the directory ${name} would take away too much, so nothing was changed (${why}); if it is right: sealgate directories sync ${name} --yes --reason TEXT`,
  'directory-ends-rule': ({ name, why }) =>
    `by the directory ${name} nobody would meet a rule any more, so nothing was changed (${why}); change the rule first: mail that it protects now may otherwise leave unencrypted`,
  'directory-silent': ({ name, hours, why }) =>
    `the directory ${name} has not answered for ${Number(hours) < 1 ? 'less than an hour' : `${hours} h`} (${why}); people stay as they were known last, and it is tried again automatically`,
  'directory-unwritten': ({ name, why }) =>
    `certificates cannot be written into the directory ${name} (${why}): let its user write userCertificate`,
  'directory-stale': ({ name, hours, why }) =>
    `the directory ${name} has not answered for ${hours} h (${why}): people who left may still have a seat; see: sealgate directories test ${name}`,
  'approvals-waiting': ({ count }) =>
    `${counted(count, 'request waits', 'requests wait')} for the approval of a second operator: sealgate approvals`,
  'queue-stuck': ({ count, hours }) =>
    `${counted(count, 'mail waits', 'mails wait')} to leave, the oldest for ${hours} h: sealgate queue`,
  'mails-waiting': ({ count, reason }) =>
    `${counted(count, 'mail waits, and goes on by itself', 'mails wait, and go on by themselves')}: ${reason}`,
  'facts-waiting': ({ count }) =>
    `${counted(count, 'change that came with a mail waits', 'changes that came with mails wait')} to be recorded; this happens automatically as soon as changes can be made`,
  'mails-uncopied': ({ count }) =>
    `${counted(count, 'accepted message is', 'accepted messages are')} on this gateway only, without a second copy: sealgate cluster`,
  'spool-returning': () =>
    'another gateway took over the mail of this one while it was away; older mails wait until it has said which of them it has',
  'gateway-leaving': () =>
    'this gateway accepts no more mail and hands its mails to the others, as it was told to; how far it is: sealgate cluster; to keep it: sealgate cluster leave --cancel --reason TEXT',
  'webmail-away': ({ name, minutes, mails }) =>
    `the webmail server ${name} has not answered for ${minutes} minutes; ${counted(mails, 'mail waits', 'mails wait')} for webmail: check the machine, and that the gateways reach its port`,
  'webmail-strange': ({ name }) =>
    `the webmail server ${name} does not know the gateways any more, or another one answers there: sealgate webmail remove ${name}, then webmail add with a new token`,
  'webmail-damaged': ({ name }) =>
    `the webmail server ${name} has damaged data: check its disk, or set it up anew if another server has the mailboxes`,
  'webmail-full': ({ name, megabytes }) =>
    `the webmail server ${name} has only ${megabytes} MB left: free some space on its disk`,
  'webmail-behind': ({ name, minutes }) =>
    `the webmail server ${name} has lacked mails of another one for ${minutes} minutes: sealgate webmail status`,
  'webmail-certificate': ({ name, day }) =>
    `the certificate of the webmail page on ${name} ends on ${day}: put a new one in its place there`,
  'webmail-answers': ({ count }) =>
    `${counted(count, 'answer from webmail', 'answers from webmail')} could not be taken, and are kept in queue/posts: read the log messages of protect`,
  'possible-doubles': ({ count }) =>
    `${counted(count, 'mail', 'mails')} may have been sent twice, because this gateway could not reach any other one`,
};
