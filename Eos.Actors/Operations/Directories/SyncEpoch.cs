using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Eos.Api;
using Eos.Instance;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Names the history of the instance's data. The name changes with each restore of the metadata and each promotion of
/// a mirror, and no two instances have the same. Sync clients then keep files that the instance no longer has.
/// </summary>
internal static class SyncEpoch
{
    /// <summary>The section whose only value is the number of restores, a space and a random id.</summary>
    public const string Section = InstanceState.AccountPrefix + "sync-epoch";

    private const string Key = "id";

    private static readonly ConditionalWeakTable<object, string> Terms = [];

    /// <summary>The row of the value. Clearing it starts a new epoch.</summary>
    public static string Row => InstanceRows.PrefixOf(Section) + Key;

    /// <summary>
    /// Returns the current epoch. The first request after a restore chooses a random id, because two restores of one
    /// backup have the same number.
    /// </summary>
    public static async Task<Result<string>> ReadAsync(DirectorySession session)
    {
        var facts = session.Facts;
        if (facts.Roster() is null)
            return session.Refuse(Errno.NotSupported, "sync clients need an instance with a Raft group");
        var pause = facts.DeletionPause;
        if (pause.Check(DeletionKind.Cleanup) == PauseCause.Starting)
            return new(new Unknown(session.Op, "the node is starting"));

        var (state, restores) = (facts.Instance(), $"{pause.Restores} ");
        if (!IsCurrent(state))
        {
            var fresh = Revision.Set(Section, Key, $"{restores}{Fst.StoreId.CreateNew()}");
            var change = new InstanceProtocol.Change(facts.NewOp(), now => IsCurrent(now) ? Revision.None : fresh);
            if (await session.Context.AskInstanceAsync(change) is not InstanceProtocol.Changed changed)
                return new(new Unknown(session.Op, "the metadata store does not respond"));
            state = changed.State;
        }

        return MirrorKeys.Digest($"{state[Section, Key]} {CachedTermsOf(state)}");

        bool IsCurrent(InstanceState now) => now[Section, Key]?.StartsWith(restores, StringComparison.Ordinal) == true;
    }

    /// <summary>Checks whether there has been an earlier epoch.</summary>
    public static bool IsRestored(OperationFacts facts) =>
        facts.DeletionPause.Restores > 0
        || BackupOrigins.Any(facts.Instance())
        || CachedTermsOf(facts.Instance()).Length > 0;

    private static string CachedTermsOf(InstanceState state)
    {
        var trees = state.Section(TreeSettings.Section);
        return Terms.GetValue(trees, _ => TermsOf(trees));
    }

    /// <summary>Lists the terms of the trees that have been promoted.</summary>
    private static string TermsOf(ImmutableSortedDictionary<string, string> trees) =>
        string.Join(
            ' ',
            from tree in trees
            let term = TreeSettings.Parse(tree.Value).Term
            where term > 0
            select $"{tree.Key}:{term}"
        );
}
