using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Wire;

namespace Eos.Namespace;

/// <summary>
/// A directory's account of a mount's change, from which the gateway makes a <see cref="ChangeReport"/>.
/// </summary>
[Wire("turn-report")]
internal sealed partial record TurnReport(
    [Field(1)] Times Times,
    [Field(2)] Instant Accessed,
    [Field(3)] ulong Subdirectories,
    [Field(4, As = nameof(EntryShapes.Entry))] ImmutableArray<DirectoryEntry> Entries,
    [Field(5, As = nameof(KernelShapes.Names))] ImmutableArray<string> Removed,
    [Field(6)] ImmutableArray<ulong> Inodes,
    [Field(7)] Instant ChangedBefore
);

/// <summary>A reply to a change that can carry a report. It is not stored, so a retry gets none.</summary>
internal interface IReportingReply : DirectoryProtocol.IReply
{
    TurnReport? Report { get; }

    DirectoryProtocol.IReply With(TurnReport report);
}
