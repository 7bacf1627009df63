using System.ComponentModel;
using Eos.Kernel;
using Eos.Raft;

namespace Eos.Kv;

/// <summary>Holds a key and its value. Callers must not modify the bytes.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
[Wire("kv-row")]
public readonly partial record struct KvRow([Field(1)] ReadOnlyMemory<byte> Key, [Field(2)] ReadOnlyMemory<byte> Value);

/// <summary>
/// A store's progress. It is committed with each entry's effects, so that each entry is applied exactly once.
/// </summary>
/// <param name="Applied">The last applied entry.</param>
/// <param name="LogTime">The log time of that entry.</param>
/// <param name="Digest">The digest of all rows.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct KvMark(LogIndex Applied, TimeSpan LogTime, KvDigest Digest);

/// <summary>A key-value store, ordered by key bytes. One state machine uses it, from one thread at a time.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IKvStore
{
    /// <summary>The value of the last <see cref="Commit"/>, or the default for an empty store.</summary>
    KvMark Mark { get; }

    /// <summary>Returns the value, including uncommitted changes, or null if there is none.</summary>
    ReadOnlyMemory<byte>? Get(ReadOnlySpan<byte> key);

    /// <summary>Sets a row. Both spans are copied.</summary>
    void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value);

    /// <summary>Adds a row that is known not to exist.</summary>
    void Add(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value) => Put(key, value);

    void Delete(ReadOnlySpan<byte> key);

    /// <summary>
    /// Lazily enumerates the rows with <c>from &lt;= key &lt; until</c>, in ascending order. The store must not change
    /// meanwhile.
    /// </summary>
    IEnumerable<KvRow> Range(ReadOnlyMemory<byte> from, ReadOnlyMemory<byte> until);

    /// <summary>Commits all changes since the last commit, atomically with the mark.</summary>
    void Commit(KvMark mark);
}
