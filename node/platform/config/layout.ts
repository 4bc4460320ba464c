/**
 * Every path in a gateway's data folder, with the processes that use it.
 *
 * Sockets are under `run/`, which `receive` and `send` cannot read.
 */
import { join } from 'node:path';

export interface Layout {
  readonly root: string;
  /** The lock of each running process (node/host/supervisor/). */
  readonly owners: string;
  /** For restarting processes (node/host/supervisor/supervisor-client.ts). Only `web` uses it. */
  readonly supervisorSocket: string;
  /** This machine's run level and log level. Written by `web`, read by all. */
  readonly levels: string;
  /** Uploaded and ACME certificates with their keys. Written by `web`; each server reads its own. */
  readonly serverCertificates: string;
  /** The event log and vault (LevelDB), the head file, and this gateway's signing key. Only `ledger`. */
  readonly ledger: string;
  readonly ledgerSocket: string;
  /** External users' certificates and keys from the read models. Written by `protect`, read by `web`. */
  readonly modelTexts: string;
  /** This gateway's X25519 node key. Only `keys`. */
  readonly keys: string;
  readonly keysSocket: string;
  /** Returns plaintext PDF passwords. Only `protect` may use it. */
  readonly keysPdfSocket: string;
  /** Decrypts decision records. Only `web` may use it. */
  readonly keysDecisionsSocket: string;
  /** The token's response to the last PIN. Only `hsm`. */
  readonly hsm: string;
  /** HSM key operations on behalf of other gateways. Only `peer` may use it. */
  readonly keysGatewaysSocket: string;
  /** HSM key operations. Only `keys` may use it. */
  readonly hsmSocket: string;
  /** HSM status and PIN entry, for `web` and the local CLI. */
  readonly hsmConsoleSocket: string;
  readonly fetchSocket: string;
  readonly validateSocket: string;
  /** Public OCSP requests forwarded by `publish`, and nothing else. */
  readonly ocspSocket: string;
  /** The key and certificates with which `validate` signs OCSP responses (node/pki/tls/). */
  readonly responder: string;
  /** Downloaded CRLs. Only `validate`. */
  readonly fetchedCrls: string;
  /** Renders HTML to PDF pages. */
  readonly renderSocket: string;
  /** `spool.pub`: raw X25519 public key that `receive` seals to. Written by `keys`, read by `receive`. */
  readonly spoolPublicKey: string;
  /** The heartbeat of `protect` (node/platform/ipc/heartbeat.ts), for `web`. */
  readonly protectHeartbeatSocket: string;
  /** The heartbeat of `send`. Its folder is the only one under `run/` that `send` can access. */
  readonly sendHeartbeatSocket: string;
  /** The SMTP listeners' key and certificate (node/pki/tls/). Only `receive` reads the key; `protect` writes the certificate. */
  readonly receiveTls: string;
  /** The same for the admin UI. */
  readonly webTls: string;
  /** The same for the key server. */
  readonly publishTls: string;
  /** The internal mail domains. Written by `protect`, read by `receive`. */
  readonly receivePolicy: string;
  /** Connection rules and limits. Written by `protect`, read by `receive`. */
  readonly receiveConnectionRules: string;
  /** Exists in a cluster, where those files can be out of date. Written by `protect`. */
  readonly receivePolicyUntil: string;
  /** Served by `protect`: tells `receive` until when those files are current (node/mail/protect/receive-config/policy-lease.ts). */
  readonly policyUntilSocket: string;
  /** Cloud mail servers. Written by `protect`, read by `receive`. */
  readonly receiveCloud: string;
  /** `receive` writes here and renames into `spoolReady`. Same file system. */
  readonly spoolIncoming: string;
  /** Devices that may authenticate. Written by `protect`, read by `receive`. */
  readonly receiveDevices: string;
  /** Complete sealed messages, `<spoolId>.sgf`. `protect` reads and removes them. */
  readonly spoolReady: string;
  /** Files of finished messages, kept for reuse (spare-files.ts). `protect` adds them, `receive` takes them. Same file system. */
  readonly spoolSpare: string;
  /** Unlinked temporary files for large messages, so it always looks empty. Only `protect`. */
  readonly scratch: string;
  /** Cluster only: sealed originals of messages that are processed but not yet delivered, in case another copy is needed. */
  readonly spoolKept: string;
  /** Cluster only: the progress already made on adopted messages. Written by `peer`, read by `protect`. */
  readonly spoolDone: string;
  /** Cluster only: how messages are named and copied. Written by `peer`, read by `receive` and `protect`. */
  readonly spoolPolicy: string;
  /** Cluster only: the time until which `send` may deliver. Written by `peer`. */
  readonly sendFence: string;
  /** Served by `peer`: `receive` sends it copies of messages before accepting them. */
  readonly shadowSocket: string;
  /** Served by `peer`: `protect` and `send` report each message's progress. */
  readonly progressSocket: string;
  /** Commands from the pipeline that wait while the log is read-only. Only `protect`. */
  readonly spoolOutbox: string;
  /** The state of that outbox. Written by `protect`, read by `web`. */
  readonly pipelineState: string;
  /** CAs seen in signed mail that await a trust decision. Written by `protect`, read by `web`. */
  readonly seenAuthorities: string;
  /** Quarantined messages. Only `protect`. */
  readonly spoolHold: string;
  /** `queue.pub`: the raw X25519 public key that `protect` seals outgoing messages to. Written by `send`. */
  readonly queuePublicKey: string;
  readonly queueIncoming: string;
  /** Complete sealed outgoing messages, `<queueId>.sgf`. `send` reads and removes them. */
  readonly queueReady: string;
  /** Return routes to cloud mail servers, with keys and secrets, sealed to `send`. Written by `protect`. */
  readonly queueCloud: string;
  /** The webmail servers and the gateways' credentials for them, sealed to `send`. Written by `protect`. */
  readonly queueWebmail: string;
  /** Messages written in webmail, as fetched. `send` adds them, `protect` takes them. */
  readonly webmailPosts: string;
  /** Where `protect` writes those messages before moving them into the spool. Same file system as `spoolReady`. */
  readonly webmailIncoming: string;
  readonly webmailSpare: string;
  /** The status of the webmail servers. Written by `send`, read by `web`. */
  readonly webmailState: string;
  /** Files of delivered messages, kept for reuse. `send` adds them, `protect` and `send` take them. Same file system. */
  readonly queueSpare: string;
  /** Delivery reports from `send`, which `protect` signs and queues. Same file system. */
  readonly queueReports: string;
  /** The delivery state of each message (attempts, next retry). Only `send`. */
  readonly queueState: string;
  /** The domains that have been sent yesterday's TLS report. Only `protect`. */
  readonly tlsReported: string;
  /** The queue's private key. Only `send`. */
  readonly send: string;
  /** Control commands for `send` (retry, hold, delete), dropped as files by `web` and the CLI. */
  readonly queueCommands: string;
  /** Requests from `receive` to `send`, and their responses (node/storage/queue/flush-request.ts). */
  readonly queueRequests: string;
  /** Trace journals in JSON Lines, one per process. Read by `web` and `peer`. */
  readonly trace: string;
  /** The sealed inputs of each decision (node/storage/decisions/). Written by `protect`, read by `web`. */
  readonly decisions: string;
  /** `decisions.pub`: the raw X25519 public key that they are sealed to. Written by `keys`. */
  readonly decisionsPublicKey: string;
  /** The files of the `web` process. */
  readonly web: string;
  readonly webSocket: string;
  /** Served by `web`: `peer` forwards trace queries from other gateways. */
  readonly traceSocket: string;
  /** Served by `peer`: `web` sends requests to other gateways. */
  readonly othersSocket: string;
  readonly mailboxSocket: string;
  /** Served by `protect`: `web` inspects quarantined messages. */
  readonly heldSocket: string;
  /** The portal back end in `protect`. */
  readonly portalSocket: string;
  /** Served by `web`: the key server looks up public keys. */
  readonly publishSocket: string;
  /** Sealed replies on their way from the portal to its back end. */
  readonly portalIncoming: string;
  readonly portalReady: string;
  readonly portalSpare: string;
  /** Where the portal back end writes replies before moving them into the spool. Same file system as `spoolReady`. */
  readonly portalBackendIncoming: string;
  /** A webmail server's mailboxes, settings and key. Only `webmail`. */
  readonly webmail: string;
  /** One socket per webmail session. */
  readonly webmailSessions: string;
  /** Messages being composed in webmail, one folder per session. */
  readonly webmailWritten: string;
  /** Cluster membership: this gateway's certificates and `clusterFile`. Read by `ledger` and `peer`. */
  readonly cluster: string;
  /** Exists once this gateway is a cluster member: its identity and the addresses of the others. */
  readonly clusterFile: string;
  /** etcd's data, process id and log, one folder per generation. */
  readonly etcd: string;
  /** Where a backup is unpacked for verification or restore. Otherwise empty or absent. */
  readonly unpacked: string;
  /**
   * The backup that this folder was restored from, until that is recorded in the log. Written by `sealgate restore`,
   * read by `web`.
   */
  readonly restored: string;
  /** Copies of messages accepted by other gateways, one folder per owner. Only `peer`. */
  readonly shadow: string;
  /** The number of copies. Written by `peer`, read by `web`. */
  readonly shadowCounts: string;
  /** Copies of other gateways' traces, one folder per gateway. Written by `peer`, read by `web`. */
  readonly traceCopies: string;
  /** Demo mode only: the sample recipient's keys, and their public parts for `protect`. Written by `mailbox`. */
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
    fetchedCrls: at('validate', 'lists'),
    renderSocket: at('run', 'render.sock'),
    spoolPublicKey: at('spool', 'spool.pub'),
    protectHeartbeatSocket: at('run', 'protect.sock'),
    sendHeartbeatSocket: at('run', 'send', 'pulse.sock'),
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
    pipelineState: at('spool', 'line.json'),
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
    queueRequests: at('queue', 'questions'),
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
