using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;
using IndexOp = Eos.Kv.SystemProtocol.IndexOp;

namespace Eos.Namespace;

/// <summary>
/// Lists what an event changes in a directory. <see cref="IndexRules"/> compares the rows of these items before and
/// after the event, so listing too much is slow and listing too little is incorrect.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Touched
{
    /// <summary>Neither entries nor replicas.</summary>
    public static readonly Touched Nothing = new();

    /// <summary>The directory itself: whether it is a quota node, and whether it owes another a message.</summary>
    public static readonly Touched Self = new() { IsSelf = true };

    /// <summary>Entries that come, go or change.</summary>
    public ImmutableArray<string> Names { get; init; } = [];

    /// <summary>Files without a name here whose replicas wait to be deleted, or no longer do.</summary>
    public ImmutableArray<FileId> Detached { get; init; } = [];

    /// <summary>Renamings out of this directory whose rows lead to the target, from now on or no longer.</summary>
    public ImmutableArray<OpId> Moves { get; init; } = [];

    /// <summary>Entries of the outbox that come, go or change.</summary>
    internal ImmutableArray<ulong> Handovers { get; init; } = [];

    public bool IsSelf { get; init; }

    /// <summary>Rows that go although the directory has nothing that they are about.</summary>
    public ImmutableArray<IndexOp> Ghosts { get; init; } = [];

    public static Touched Entries(params ImmutableArray<string> names) => new() { Names = names };

    /// <summary>A file, or the directory itself (empty), which has no rows that depend on mode and owner.</summary>
    public static Touched FileOrSelf(string name) => name.Length == 0 ? Nothing : Entries(name);

    /// <summary>An entry, and the version directory that is made for the file that it replaces.</summary>
    public static Touched Entry(string name, Handover? leaves) =>
        leaves is { Begins: not null } ? Entries(name, HiddenNames.VersionsOf(name)) : Entries(name);
}
