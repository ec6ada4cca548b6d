/** A mutator that deletes a single statement, which is how a safety check is usually lost. Stryker only empties whole blocks. */

/** The part of Babel's syntax tree that the mutator reads. */
export interface SyntaxPath {
  readonly node: { readonly type: string; readonly alternate?: object | null };
  readonly parentPath: SyntaxPath | null;
  /** For a statement in a list, that list. */
  readonly container: object | readonly object[] | null;
}

/** Declarations are missing because the type check notices their loss. */
const workTypes = [
  'ExpressionStatement',
  'IfStatement',
  'SwitchStatement',
  'TryStatement',
  'ForStatement',
  'ForOfStatement',
  'ForInStatement',
  'WhileStatement',
  'DoWhileStatement',
];
const exitTypes = ['ReturnStatement', 'ThrowStatement', 'BreakStatement', 'ContinueStatement'];
const functionTypes = /Function|Method/;

export const statementDeletion = {
  name: 'StatementDeletion',
  mutate: (path: SyntaxPath): readonly object[] => (isDeletable(path) ? [{ type: 'BlockStatement', body: [], directives: [] }] : []),
};

/** Leaves out deletions that equal another mutant, and those that the type check would notice. Either would inflate the score. */
function isDeletable({ node, parentPath, container }: SyntaxPath): boolean {
  const isExit = exitTypes.includes(node.type);
  if (parentPath === null || !(isExit || workTypes.includes(node.type))) return false;
  const parent = parentPath.node;
  // Deleting the only branch of an `if`, or the body of a loop, equals deleting the whole statement.
  if (!Array.isArray(container)) return parent.type === 'IfStatement' && (parent.alternate ?? null) !== null;
  if (container.length === 1 && parent.type !== 'Program') return false;
  const endsFunctionOrCase = parent.type === 'SwitchCase' || functionTypes.test(parentPath.parentPath?.node.type ?? '');
  return !(isExit && endsFunctionOrCase);
}
