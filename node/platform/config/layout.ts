/**
 * Where things lie in a gateway's data folder. One place, so that the permission of each process can be read off it.
 *
 * Sockets lie below `run/`, which neither `receive` nor `send` may read.
 */
import { join } from 'node:path';

export interface Layout {
  readonly root: string;
  /** Locks that say which processes are at work here (node/host/supervisor/). Each writes its own. */
  readonly owners: string;
  /** Restarts of processes (node/host/supervisor/supervisor-client.ts): only `web` uses it. */
  readonly supervisorSocket: string;
  /** Run level and log level of this machine. Written by `web`, read by all. */
  readonly levels: string;
  /** Certificates with their keys that were uploaded or came by ACME. Written by `web`; each server reads its own. */
  readonly serverCertificates: string;
  /** LevelDB of the event log and the vault, head file, this gateway's signing key. Only `ledger`. */
  readonly ledger: string;
  readonly ledgerSocket: string;
  /** Partners' certificates and keys as the read models have them. Written by `protect`, read by `web`. */
  readonly modelTexts: string;
  /** This gateway's X25519 node key. Only `keys`. */
  readonly keys: string;
  readonly keysSocket: string;
  /** Passwords of PDFs in clear: only `protect` may use it. */
  readonly keysPdfSocket: string;
  /** What opens records of decisions: only `web` may use it. */
  readonly keysDecisionsSocket: string;
  /** What the token said of a PIN. Only `hsm`. */
  readonly hsm: string;
  /** What other gateways ask of keys in this one's hardware security module: only `peer` may use it. */
  readonly keysGatewaysSocket: string;
  /** Operations with keys in a hardware security module: only `keys` may use it. */
  readonly hsmSocket: string;
  /** Its status, and where an administrator types the PIN: `web` and the commands on this machine. */
  readonly hsmConsoleSocket: string;
  readonly fetchSocket: string;
  readonly validateSocket: string;
  /** OCSP for strangers: questions that `publish` passes on, and nothing else. */
  readonly ocspSocket: string;
  /** Key and certificates that `validate` signs OCSP answers with (node/pki/tls/). */
  readonly responder: string;
  /** Revocation lists of others as they were fetched. Only `validate`. */
  readonly fetchedLists: string;
  /** HTML onto pages. */
  readonly renderSocket: string;
  /** `spool.pub`: raw X25519 public key that `receive` seals to. Written by `keys`, read by `receive`. */
  readonly spoolPublicKey: string;
  /** Sign of life of `protect` (node/platform/ipc/heartbeat.ts), for `web`. */
  readonly protectPulseSocket: string;
  /** The same of `send`, in a folder of its own: the only one below `run/` that it may touch. */
  readonly sendPulseSocket: string;
  /** Key and certificate of the listeners (node/pki/tls/). The key is read by `receive` only; `protect` puts the certificate there. */
  readonly receiveTls: string;
  /** The same for the page. */
  readonly webTls: string;
  /** The same for the key server. */
  readonly publishTls: string;
  /** Which mail domains are ours, for `receive`. Written by `protect`. */
  readonly receivePolicy: string;
  /** Connection rules and limits for all connections, for `receive`. Written by `protect`. */
  readonly receiveConnectionRules: string;
  /** There in a cluster, where something newer can be missing in it. Written by `protect`. */
  readonly receivePolicyUntil: string;
  /** Of `protect`, for `receive`: until when nothing is missing (node/mail/protect/receive-config/policy-lease.ts). */
  readonly policyUntilSocket: string;
  /** Mail servers in clouds, for `receive`. Written by `protect`. */
  readonly receiveCloud: string;
  /** `receive` writes here and renames into `spoolReady`. Same file system. */
  readonly spoolIncoming: string;
  /** Devices that prove that they are inside, for `receive`. Written by `protect`. */
  readonly receiveDevices: string;
  /** Complete sealed mails, `<spoolId>.sgf`. `protect` reads and removes. */
  readonly spoolReady: string;
  /** Files of settled mails, to be written over (spare-files.ts). `protect` puts, `receive` takes. Same file system. */
  readonly spoolSpare: string;
  /** Unlinked files of large mails while they are open; always empty. Only `protect`. */
  readonly scratch: string;
  /** Cluster only: sealed originals of mails that are through the line and not done, for another copy. */
  readonly spoolKept: string;
  /** Cluster only: what is done already of adopted mails. Written by `peer`, read by `protect`. */
  readonly spoolDone: string;
  /** Cluster only: how mails are named and copied. Written by `peer`, read by `receive` and `protect`. */
  readonly spoolPolicy: string;
  /** Cluster only: until when `send` may deliver without asking. Written by `peer`. */
  readonly sendFence: string;
  /** Of `peer`, for `receive`: copies of mails that are being accepted. */
  readonly shadowSocket: string;
  /** Of `peer`, for `protect` and `send`: what became of mails. */
  readonly progressSocket: string;
  /** What the line learnt while the log takes no changes. Only `protect`. */
  readonly spoolOutbox: string;
  /** What waits for the log, for `web`. Written by `protect`. */
  readonly lineState: string;
  /** Authorities of signed mail that nobody has decided on, for `web`. Written by `protect`. */
  readonly seenAuthorities: string;
  /** Mails that wait for a key or a person. Only `protect`. */
  readonly spoolHold: string;
  /** `queue.pub`: raw X25519 public key that `protect` seals outgoing mails to. Written by `send`. */
  readonly queuePublicKey: string;
  readonly queueIncoming: string;
  /** Complete sealed outgoing mails, `<queueId>.sgf`. `send` reads and removes. */
  readonly queueReady: string;
  /** How mail goes back to mail servers in clouds, with keys and words, sealed to `send`. Written by `protect`. */
  readonly queueCloud: string;
  /** The webmail servers and who the gateways are there, sealed to `send`. Written by `protect`. */
  readonly queueWebmail: string;
  /** What partners have written in webmail, as it came from there: `send` puts, `protect` takes. */
  readonly webmailPosts: string;
  /** Where `protect` writes them before they are in the spool. Same file system as `spoolReady`. */
  readonly webmailIncoming: string;
  readonly webmailSpare: string;
  /** How the webmail servers are, for `web`. Written by `send`. */
  readonly webmailState: string;
  /** Files of mails that have left, to be written over. `send` puts, `protect` and `send` take. Same file system. */
  readonly queueSpare: string;
  /** Reports of `send` that `protect` signs and queues (reports-to-sign.ts). Same file system. */
  readonly queueReports: string;
  /** Per-mail state of delivery (attempts, next time). Only `send`. */
  readonly queueState: string;
  /** Which domains have got a report on TLS for yesterday. Only `protect`. */
  readonly tlsReported: string;
  /** The queue's private key. Only `send`. */
  readonly send: string;
  /** Control commands for `send` (retry, hold, delete), dropped as files by `web` and the CLI. */
  readonly queueCommands: string;
  /** Questions of `receive` to `send`, and their answers (node/storage/queue/flush-request.ts). */
  readonly queueQuestions: string;
  /** Trace journals, JSON lines: one a process. Read by `web` and `peer`. */
  readonly trace: string;
  /** What each decision saw, sealed (node/storage/decisions/). Written by `protect`, read by `web`. */
  readonly decisions: string;
  /** `decisions.pub`: raw X25519 public key that they are sealed to. Written by `keys`. */
  readonly decisionsPublicKey: string;
  /** Bounces and notices that `send` hands back to the mail line: `receive`-like sealed mails. */
  readonly web: string;
  readonly webSocket: string;
  /** Of `web`, for `peer`: what other gateways ask about traces. */
  readonly traceSocket: string;
  /** Of `peer`, for `web`: what this gateway asks of the others. */
  readonly othersSocket: string;
  readonly mailboxSocket: string;
  /** Of `protect`, for `web`: what an operator may see of a held mail. */
  readonly heldSocket: string;
  /** The desk in `protect` that the portal asks. */
  readonly portalSocket: string;
  /** What the key server may ask of `web`: public keys. */
  readonly publishSocket: string;
  /** Sealed answers on their way from the portal to the desk. */
  readonly portalIncoming: string;
  readonly portalReady: string;
  readonly portalSpare: string;
  /** Where the desk writes answers before they are in the spool. Same file system as `spoolReady`. */
  readonly portalBackendIncoming: string;
  /** Of a webmail server: mailboxes, settings, its key. Only `webmail`. */
  readonly webmail: string;
  /** Sockets of its processes, one a session. */
  readonly webmailSessions: string;
  /** What partners are writing there: a folder for each session. */
  readonly webmailWritten: string;
  /** Membership: certificates of this gateway and the file below. Read by `ledger` and `peer`. */
  readonly cluster: string;
  /** There once this gateway is a member of a cluster: who it is there, and how the others are reached. */
  readonly clusterFile: string;
  /** Data of the etcd members, one folder a generation, with process id and log. */
  readonly etcd: string;
  /** Where a backup is unpacked, to be tested or put in place; empty or absent otherwise. */
  readonly unpacked: string;
  /** Which backup this folder was made of, until the log has it. Written by `sealgate restore`, read by `web`. */
  readonly restored: string;
  /** Copies of mails that other gateways accepted: one folder an owner. Only `peer`. */
  readonly shadow: string;
  /** Counts of copies, for `web`. Written by `peer`. */
  readonly shadowCounts: string;
  /** Copies of the traces of other gateways: one folder a gateway. Written by `peer`, read by `web`. */
  readonly traceCopies: string;
  /** Try-out only: the demonstration partner's keys and, for `protect`, their public parts. Written by `mailbox`. */
  readonly mailbox: string;
}

export function layoutOf(root: string): Layout {
  const at = (...parts: string[]): string => join(root, ...parts);
  return {
    root,
    owners: at('owners'),
    supervisorSocket: at('run', 'start.sock'),
    levels: at('levels'),
    serverCertificates: at('tls'),
    ledger: at('ledger'),
    ledgerSocket: at('run', 'ledger.sock'),
    modelTexts: at('models', 'texts'),
    keys: at('keys'),
    keysSocket: at('run', 'keys.sock'),
    keysPdfSocket: at('run', 'keys-pdf.sock'),
    keysDecisionsSocket: at('run', 'keys-decisions.sock'),
    hsm: at('hsm'),
    keysGatewaysSocket: at('run', 'keys-gateways.sock'),
    hsmSocket: at('run', 'hsm.sock'),
    hsmConsoleSocket: at('run', 'hsm-console.sock'),
    fetchSocket: at('run', 'fetch.sock'),
    validateSocket: at('run', 'validate.sock'),
    ocspSocket: at('run', 'ocsp.sock'),
    responder: at('validate', 'responder'),
    fetchedLists: at('validate', 'lists'),
    renderSocket: at('run', 'render.sock'),
    spoolPublicKey: at('spool', 'spool.pub'),
    protectPulseSocket: at('run', 'protect.sock'),
    sendPulseSocket: at('run', 'send', 'pulse.sock'),
    receiveTls: at('receive', 'tls'),
    webTls: at('web', 'tls'),
    publishTls: at('publish', 'tls'),
    receivePolicy: at('spool', 'receive-policy.json'),
    receiveConnectionRules: at('spool', 'receive-door.json'),
    receivePolicyUntil: at('spool', 'receive-policy-until'),
    policyUntilSocket: at('run', 'policy-until.sock'),
    receiveDevices: at('spool', 'receive-devices.json'),
    receiveCloud: at('spool', 'receive-cloud.json'),
    spoolIncoming: at('spool', 'incoming'),
    spoolReady: at('spool', 'ready'),
    spoolSpare: at('spool', 'spare'),
    scratch: at('spool', 'scratch'),
    spoolKept: at('spool', 'kept'),
    spoolDone: at('spool', 'done'),
    spoolPolicy: at('spool', 'shadow.json'),
    sendFence: at('spool', 'fence.json'),
    shadowSocket: at('run', 'shadow.sock'),
    progressSocket: at('run', 'progress.sock'),
    spoolOutbox: at('spool', 'outbox.jsonl'),
    lineState: at('spool', 'line.json'),
    seenAuthorities: at('spool', 'authorities.json'),
    spoolHold: at('spool', 'hold'),
    queuePublicKey: at('queue', 'queue.pub'),
    queueIncoming: at('queue', 'incoming'),
    queueReady: at('queue', 'ready'),
    queueCloud: at('queue', 'cloud.sgf'),
    queueWebmail: at('queue', 'webmail.sgf'),
    webmailPosts: at('queue', 'posts'),
    webmailIncoming: at('spool', 'webmail'),
    webmailSpare: at('spool', 'webmail-spare'),
    webmailState: at('queue', 'state', 'webmail.json'),
    queueSpare: at('queue', 'spare'),
    queueReports: at('queue', 'reports'),
    queueState: at('queue', 'state'),
    queueCommands: at('queue', 'commands'),
    queueQuestions: at('queue', 'questions'),
    tlsReported: at('queue', 'tls-reported.json'),
    send: at('send'),
    trace: at('trace'),
    decisions: at('decisions', 'records'),
    decisionsPublicKey: at('decisions', 'decisions.pub'),
    web: at('web'),
    webSocket: at('run', 'web.sock'),
    traceSocket: at('run', 'trace.sock'),
    othersSocket: at('run', 'others.sock'),
    mailboxSocket: at('run', 'mailbox.sock'),
    heldSocket: at('run', 'held.sock'),
    portalSocket: at('run', 'portal.sock'),
    publishSocket: at('run', 'publish.sock'),
    portalIncoming: at('portal', 'incoming'),
    portalReady: at('portal', 'ready'),
    portalSpare: at('portal', 'spare'),
    portalBackendIncoming: at('spool', 'desk'),
    webmail: at('webmail'),
    webmailSessions: at('run', 'wm'),
    webmailWritten: at('webmail', 'written'),
    cluster: at('cluster'),
    clusterFile: at('cluster', 'cluster.json'),
    etcd: at('etcd'),
    unpacked: at('unpacked'),
    restored: at('web', 'restored.json'),
    shadow: at('shadow'),
    shadowCounts: at('shadow', 'counts.json'),
    traceCopies: at('trace-copies'),
    mailbox: at('mailbox'),
  };
}
