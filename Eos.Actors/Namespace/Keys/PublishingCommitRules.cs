using Eos.Fst;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;
using static Eos.Namespace.KeyCommands;

namespace Eos.Namespace;

/// <summary>Commits a staged upload and publishes it under its key in one decision: both happen, or neither.</summary>
internal static class PublishingCommitRules
{
    public static Decision Decide(DirectoryState s, AlterKey c, Facts facts)
    {
        var commit = UploadVoucher.ToCommit(c.Change.Voucher);
        var change = c.Change with { Voucher = "" };
        var publish = c with { Change = change };
        if (s.Opens.GetValueOrDefault(commit.Open)?.Name != change.Source)
            return DirectoryTurn.Decide(s, publish, facts); // This is a retry, or the open has ended.

        var committing = DirectoryTurn.Decide(s, commit, facts);
        if (committing.Reply is FstProtocol.CommitRefused refused)
            return c.Refuse(new Refusal(refused.Why, refused.Text));
        if (committing.Reply is not FstProtocol.Committed)
            return Decision.Answer(new Unknown(c.Directory, c.Call.Op));

        var staged = committing.Events.Aggregate(s, (state, e) => state.Apply(e));
        var publishing = DirectoryTurn.Decide(staged, publish, facts);
        if (publishing.Reply is not Done)
            return publishing;
        return publishing with
        {
            Events = [.. committing.Events, .. publishing.Events],
            Effects = [.. committing.Effects, .. publishing.Effects],
        };
    }
}
