using System.Collections.Immutable;
using System.ComponentModel;
using static Eos.Kv.SystemProtocol;

namespace Eos.Journal;

/// <summary>
/// Stores pages, which are separately saved parts of a persistent actor's snapshot (docs/internals/architecture.md).
/// The writer chooses keys below 2^62, and never reuses one for different contents. Every task fails on a timeout, or
/// if this node has lost write access to the persistence id.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IPageStore
{
    /// <summary>Stores pages. The task completes when all of them are stored.</summary>
    Task PutAsync(string persistenceId, ImmutableArray<PageRow> pages);

    /// <summary>Returns the pages in the order of the keys. A missing page has empty contents.</summary>
    Task<ImmutableArray<PageRow>> ReadAsync(string persistenceId, ImmutableArray<ulong> keys);

    Task DropAsync(string persistenceId, ImmutableArray<ulong> keys);

    /// <summary>Returns all page keys of a persistence id, if the store is able to list them.</summary>
    Task<ImmutableArray<ulong>> ListAsync(string persistenceId);
}
