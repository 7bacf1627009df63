using Eos.Journal;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Selects the events that wait for a directory's next journal write. A crash may lose them, because stored state
/// produces each again: the parent's entry has a new directory's seed, and a source repeats its handovers and moves.
/// </summary>
internal static class DeferredEvents
{
    /// <summary>How long the steps of handovers are collected before they are stored.</summary>
    public static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(100);

    /// <summary>The max number of waiting events, which must fit in one journal write.</summary>
    public const int Max = 64;

    public static bool IsBeginning(Turn turn) =>
        turn is { Message: Begin { MayDefer: true }, Stored: [Begun or Indexed { Rows.IsEmpty: true }] };

    public static bool IsHandoverStep(Turn turn) =>
        turn switch
        {
            { Message: Adopt, Decision.Reply: Done { IsDeferred: true } } => true,
            { Message: Done { IsDeferred: true } } => true,
            { Message: SettleMove { MayDefer: true }, Decision.Events: [MoveSettled] } => true,

            // The reply to a tape notice names no directory. It is stored at once, so that the notice is not repeated.
            { Message: Done { Directory.Value: > 0 }, Decision.Events: [HandoverEnded] } => true,
            _ => false,
        };

    /// <summary>Checks whether a query's sender may go on to read the index rows of the files in the reply.</summary>
    public static bool NeedsIndexRows(IQuery query) =>
        query is not (Lookup or KeyCommands.LookupKey or UploadCommands.ReadUpload or QuotaProtocol.AskQuota);
}
