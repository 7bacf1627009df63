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
    /// <summary>The value for an event that changes neither entries nor replicas.</summary>
    public static readonly Touched Nothing = new();

    /// <summary>The value for a change to the directory's quota node status or its pending outgoing messages.</summary>
    public static readonly Touched Self = new() { IsSelf = true };

    /// <summary>The names of the entries that are added, removed or changed.</summary>
    public ImmutableArray<string> Names { get; init; } = [];

    /// <summary>The removed files whose pending replica deletions change.</summary>
    public ImmutableArray<FileId> Detached { get; init; } = [];

    /// <summary>The outgoing moves whose index rows start or stop pointing to the target.</summary>
    public ImmutableArray<OpId> Moves { get; init; } = [];

    /// <summary>The outbox entries that are added, removed or changed.</summary>
    internal ImmutableArray<ulong> Handovers { get; init; } = [];

    public bool IsSelf { get; init; }

    /// <summary>The orphaned index rows to delete, which refer to nothing in the directory.</summary>
    public ImmutableArray<IndexOp> Ghosts { get; init; } = [];

    public static Touched Entries(params ImmutableArray<string> names) => new() { Names = names };

    /// <summary>Lists a file, or nothing for the directory (empty name), whose rows ignore mode and owner.</summary>
    public static Touched FileOrSelf(string name) => name.Length == 0 ? Nothing : Entries(name);

    /// <summary>Lists an entry and any version directory that is created for the file it replaces.</summary>
    public static Touched Entry(string name, Handover? leaves) =>
        leaves is { Begins: not null } ? Entries(name, HiddenNames.VersionsOf(name)) : Entries(name);
}
