/**
 * Determines what a rule set needs from the gateway by running the planner for a new recipient, meaning one
 * who has no key, password or account. Only the planner knows when a method is unavailable. Pure.
 */
import { webmailAccountDecider } from '#domain/partners/webmail/webmail-account.ts';
import { computeWebmailFacts } from '#domain/partners/webmail/webmail-facts.ts';
import { DEFAULT_WEBMAIL_POLICY } from '#domain/partners/webmail/webmail-policy.ts';
import { isRedirected, type Pass } from '#domain/policy/actions.ts';
import { getAssumedRules } from '#domain/policy/analysis/assumed-rules.ts';
import { compileNamedLists, type NamedLists } from '#domain/policy/conditions/named-lists.ts';
import { partialMatch } from '#domain/policy/conditions/partial-match.ts';
import { conjuncts } from '#domain/policy/conditions/rule-overlap.ts';
import type { Direction, MailFacts, Method, RecipientFacts } from '#domain/policy/facts.ts';
import { leavesUnencrypted, planStrictest, withSecureCommand } from '#domain/policy/planning/variants.ts';
import { type Reason, reason } from '#domain/policy/reasons.ts';
import { compileRuleSet } from '#domain/policy/rules/compile.ts';
import { isEnforced, type Rule } from '#domain/policy/rules/rule.ts';
import { findActions, isTerminalPass } from '#domain/policy/rules/rule-actions.ts';
import type { RuleSet } from '#domain/policy/rules/rule-set.ts';
import { DEFAULT_SIGN_IN } from '#domain/policy/sign-in-methods.ts';
import { chooseEncryption } from '#domain/policy/steps/encryption.ts';
import { chooseAttachmentHandling } from '#domain/policy/steps/large-files.ts';

export interface Services {
  readonly webmailServers: number;
  readonly webmailUrl: string | null;
  readonly hasSmsProvider: boolean;
}

/** The planner's causes that an operator can remove, and the finding for each. */
const OBSTACLES = {
  'cause.noWebmailServer': 'webmail-no-server',
  'cause.noWebmailUrl': 'webmail-no-url',
  'cause.sms.no-provider': 'sms-no-provider',
} as const;

/**
 * What happens to a message because of the obstacle. `attached`: large files stay in the message. `signIn`: only the
 * other sign-in methods work.
 */
type Effect = 'bounce' | 'hold' | 'clear' | 'fallback' | 'filesBounce' | 'filesHold' | 'attached' | 'signIn';

export interface Obstacle {
  readonly code: (typeof OBSTACLES)[keyof typeof OBSTACLES];
  readonly effect: Effect;
}

export interface RuleNeeds {
  readonly rule: string;
  readonly obstacles: readonly Obstacle[];
  /** The rule uses PDF or webmail but matches only incoming mail, for which neither is possible. */
  readonly isIncomingOnly: boolean;
  readonly usesWebmail: boolean;
  readonly usesPdf: boolean;
  /** A new recipient needs a password to open the message. */
  readonly usesPassword: boolean;
  /** The signer of the S/MIME signature that a new recipient gets. */
  readonly signsAs: 'author' | 'domain' | null;
}

const SENDER = 'sender@gateway.invalid';
const NEW_RECIPIENT = 'stranger@internet.invalid';
const ALL_SERVICES: Services = { webmailServers: 1, webmailUrl: 'https://', hasSmsProvider: true };
const EFFECTS = { 'back-to-sender': 'bounce', hold: 'hold' } as const;
const FILE_EFFECTS = { 'back-to-sender': 'filesBounce', hold: 'filesHold' } as const;

/** An ordinary outgoing message, with attachments that are large enough for any `linkFiles` action. */
const SAMPLE_MESSAGE: MailFacts = {
  zone: 'inside',
  listener: '',
  peerTls: true,
  receivedAtMs: 1,
  sender: SENDER,
  author: SENDER,
  whyNotOurs: '',
  isBounce: false,
  senderIsOurs: true,
  senderEnrolled: true,
  subject: '',
  sizeBytes: Number.MAX_SAFE_INTEGER,
  filesBytes: Number.MAX_SAFE_INTEGER,
  attachments: [],
  priority: 'normal',
  sensitivity: null,
  labels: [],
  isEncrypted: false,
  isSigned: false,
  isCalendar: false,
  isSealed: false,
  commands: new Set(),
  header: () => [],
};

/** One entry for each rule that can apply to a message. */
export function analyzeRuleNeeds({ rules, lists }: RuleSet, services: Services): RuleNeeds[] {
  const definedLists = compileNamedLists(lists);
  return rules.filter(isEnforced).map((rule) => analyzeRule(rule, definedLists, services));
}

function analyzeRule(rule: Rule, lists: NamedLists, services: Services): RuleNeeds {
  const canMatch = (direction: Direction): boolean => partialMatch(rule.when, { direction }) !== 'never';
  const deliveryPasses = rule.passes.filter((pass) => !isTerminalPass(pass) && !isRedirected(pass));
  const isFromInside = canMatch('outgoing') || canMatch('internal');
  const required = requiredMethods(rule);
  const planWith = (overrides: Partial<Services>): PassOutcome[] => {
    const recipient = createNewRecipient({ ...services, ...overrides }, required);
    // Such a rule waits for webmail on purpose, and later rules apply meanwhile.
    if (!isFromInside || (required.has('webmail') && !recipient.possible.webmail)) return [];
    return deliveryPasses.map((pass) => planPass(pass, recipient));
  };
  const actual = planWith({});
  const intended = planWith(ALL_SERVICES);
  // The planner stops at a missing webmail server, which would hide a missing SMS provider.
  const withWebmail = planWith({ ...ALL_SERVICES, hasSmsProvider: services.hasSmsProvider });
  // A rule that does not apply at present needs nothing. Otherwise its needs include those of a complete setup.
  const outcomes = actual.length > 0 ? [...actual, ...intended] : [];
  const recipient = { address: NEW_RECIPIENT, lists };
  const reachesNewRecipients =
    !required.has('smime') && partialMatch(rule.when, { direction: 'outgoing', recipient }) !== 'never';
  const signed = reachesNewRecipients ? outcomes.find(({ signsAs }) => signsAs !== null) : undefined;
  return {
    rule: rule.name,
    obstacles: [...actual, ...withWebmail].flatMap(({ obstacles }) => obstacles),
    isIncomingOnly: !isFromInside && canMatch('incoming') && usesPasswordMethod(deliveryPasses),
    usesWebmail: outcomes.some(({ usesWebmail }) => usesWebmail),
    usesPdf: outcomes.some(({ usesPdf }) => usesPdf),
    usesPassword: outcomes.some(({ usesPassword }) => usesPassword),
    signsAs: signed?.signsAs ?? null,
  };
}

/**
 * Whether the rules would send an ordinary message with the command `secure` from one of these mail domains to a new
 * recipient unencrypted. Such a message bounces if the sender asked for encryption in the mail add-in.
 */
export function ignoresSecureCommand(ruleSet: RuleSet, domains: readonly string[]): boolean {
  const { ordinary } = getAssumedRules(compileRuleSet(ruleSet));
  const recipient = createNewRecipient(ALL_SERVICES, new Set());
  const senders = domains.length > 0 ? domains.map((domain) => `sender@${domain}`) : [SENDER];
  return senders.some((sender) => {
    const mail = withSecureCommand({
      ...SAMPLE_MESSAGE,
      sender,
      author: sender,
      sizeBytes: 1,
      filesBytes: 0,
    });
    const context = { ruleSet: ordinary, mail, recipient, overrides: [] };
    return leavesUnencrypted(planStrictest(context), context);
  });
}

const usesPasswordMethod = (passes: readonly Pass[]): boolean =>
  findActions(passes, 'encrypt').some(
    ({ methods }) => methods.includes('pdf') || methods.includes('webmail'),
  );

/** The methods that are possible for every recipient whom the rule matches. */
function requiredMethods({ when }: Rule): Set<Method> {
  const methods = new Set<Method>();
  for (const condition of conjuncts(when)) {
    if ('possible' in condition && condition.possible !== 'none') methods.add(condition.possible);
    if ('webmailAccount' in condition && condition.webmailAccount) methods.add('webmail');
  }
  return methods;
}

function createNewRecipient(services: Services, required: ReadonlySet<Method>): RecipientFacts {
  const { unavailableReason } = computeWebmailFacts({
    sender: SENDER,
    isSenderInternal: true,
    zone: SAMPLE_MESSAGE.zone,
    receivedAt: SAMPLE_MESSAGE.receivedAtMs,
    account: webmailAccountDecider.initialState,
    policy: { ...DEFAULT_WEBMAIL_POLICY, url: services.webmailUrl },
    serverCount: services.webmailServers,
  });
  const noKey = reason('cause.unknownAddress');
  return {
    address: NEW_RECIPIENT,
    isOurs: false,
    enrolled: false,
    possible: {
      smime: required.has('smime'),
      openpgp: required.has('openpgp'),
      pdf: true,
      webmail: unavailableReason === '',
    },
    impossibleBecause: { smime: noKey, openpgp: noKey, pdf: '', webmail: unavailableReason },
    hasPdfPassword: false,
    ...(services.hasSmsProvider && { sms: 'possible' }),
  };
}

type PassOutcome = Omit<RuleNeeds, 'rule' | 'isIncomingOnly'>;

const NOT_SENT = { usesWebmail: false, usesPdf: false, usesPassword: false, signsAs: null } as const;

function planPass(pass: Pass, recipient: RecipientFacts): PassOutcome {
  const steps: Reason[] = [];
  const encryption = chooseEncryption(pass, SAMPLE_MESSAGE, recipient, steps);
  if ('failureAction' in encryption)
    return { ...NOT_SENT, obstacles: findObstacles(steps, EFFECTS[encryption.failureAction]) };
  const { method } = encryption;
  const [linkFiles] = findActions([pass], 'linkFiles');
  const { choice: files, reasons: fileSteps } = chooseAttachmentHandling(linkFiles, {
    encryption: method,
    mail: SAMPLE_MESSAGE,
    recipient,
    deliverTo: pass.deliverTo ?? NEW_RECIPIENT,
  });
  const linked = 'isLinked' in files && files.isLinked ? files : null;
  const mailbox = method === 'webmail' ? encryption : linked;
  const [sign] = findActions([pass], 'sign');
  const hasKey = method === 'smime' || method === 'openpgp';
  const signsWithSmime = sign !== undefined && !sign.onlyIfTrusted && !hasKey && sign.method !== 'openpgp';
  const signer = sign?.as === 'domain' ? 'domain' : 'author';
  return {
    obstacles: [
      ...findObstacles(steps, method === null ? 'clear' : 'fallback'),
      ...findObstacles(fileSteps, 'failureAction' in files ? FILE_EFFECTS[files.failureAction] : 'attached'),
    ],
    usesWebmail: mailbox !== null,
    usesPdf: method === 'pdf',
    usesPassword:
      method === 'pdf' || (mailbox !== null && (mailbox.signIn ?? DEFAULT_SIGN_IN).includes('password')),
    signsAs: signsWithSmime ? signer : null,
  };
}

function findObstacles(steps: readonly Reason[], effect: Effect): Obstacle[] {
  return steps.flatMap((step): Obstacle[] => {
    if (typeof step === 'string') return [];
    const cause = step.params?.cause;
    if (typeof cause !== 'object' || !('code' in cause) || !Object.hasOwn(OBSTACLES, cause.code)) return [];
    const code = OBSTACLES[cause.code as keyof typeof OBSTACLES];
    return [{ code, effect: step.code === 'step.noSms' ? 'signIn' : effect }];
  });
}
