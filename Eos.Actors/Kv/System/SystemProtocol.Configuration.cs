using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Kv.KvProtocol;

namespace Eos.Kv;

public static partial class SystemProtocol
{
    /// <summary>
    /// Atomically sets configuration keys; a null value deletes its key. If <c>IfVersion</c> is given, it must equal
    /// the current version. If a fence is given, it must be valid.
    /// </summary>
    [Message("kv.entry.set-configuration")]
    public sealed partial record SetConfiguration(
        [Field(1)] ulong? IfVersion,
        [Field(2, As = nameof(SetConfiguration.ChangesField))] ImmutableSortedDictionary<string, string?> Changes,
        [Field(3)] Fence? Fence
    ) : IEntry
    {
        private static void ChangesField(FieldWriter w, int field, ImmutableSortedDictionary<string, string?> value) =>
            w.Parts(field, KvCodecs.Setting, value);

        private static ImmutableSortedDictionary<string, string?> ChangesField(FieldReader r, int field) =>
            ImmutableSortedDictionary.CreateRange(StringComparer.Ordinal, r.Parts(field, KvCodecs.Setting));
    }

    [Message("kv.answer.configuration-set")]
    public sealed partial record ConfigurationSet([Field(1)] ulong Version) : IAnswer;

    /// <summary>Reads all keys with a prefix, unless the configuration still has the given version.</summary>
    [Message("kv.question.read-configuration")]
    public sealed partial record ReadConfiguration([Field(1)] string Prefix, [Field(2)] ulong? UnlessVersion)
        : IQuestion
    {
        /// <summary>The approximate page size in bytes, or 0 to have the client fetch all pages.</summary>
        [Field(3, As = nameof(MaxBytesField))]
        internal int MaxBytes { get; init; }

        /// <summary>The <see cref="ConfigurationRead.Last"/> of the previous page.</summary>
        [Field(4)]
        internal string After { get; init; } = "";

        /// <summary>
        /// Narrows an empty prefix to these, separated by spaces. They are sorted ASCII, and none begins with another.
        /// </summary>
        [Field(5)]
        internal string Only { get; init; } = "";

        /// <summary>Whether the response may be <see cref="ConfigurationRead.Changes"/> instead of all keys.</summary>
        [Field(6)]
        internal bool AcceptsChanges { get; init; }

        /// <summary>Creates the query that updates a copy of the keys under some prefixes.</summary>
        /// <param name="version">The version of the copy, or null if there is none yet.</param>
        internal static ReadConfiguration Since(ulong? version, params IEnumerable<string> prefixes) =>
            new("", version) { Only = string.Join(' ', prefixes.Order(StringComparer.Ordinal)), AcceptsChanges = true };

        internal string[] Prefixes() => Only.Length > 0 ? Only.Split(' ') : [Prefix];

        /// <summary>Returns the test for whether a key is requested.</summary>
        internal Func<string, bool> Filter()
        {
            var prefixes = Prefixes();
            return key => Array.Exists(prefixes, prefix => key.StartsWith(prefix, StringComparison.Ordinal));
        }

        private static void MaxBytesField(FieldWriter w, int field, int value) => w.UInt(field, (ulong)value);

        private static int MaxBytesField(FieldReader r, int field) => (int)Math.Min(r.UInt(field), int.MaxValue);
    }

    /// <param name="Values">The keys and values, or null if only <see cref="Changes"/> differ.</param>
    public sealed record ConfigurationRead(ulong Version, ImmutableSortedDictionary<string, string>? Values) : IAnswer
    {
        /// <summary>The last key of this page in row order, or empty if no page follows.</summary>
        internal string Last { get; init; } = "";

        /// <summary>The keys that were set or deleted (null) since the version in the query.</summary>
        internal ImmutableSortedDictionary<string, string?> Changes { get; init; } =
            ImmutableSortedDictionary.Create<string, string?>(StringComparer.Ordinal);

        internal bool More => Last.Length > 0;

        /// <summary>Updates the rows of the version in the query. Returns the same object if none changed.</summary>
        internal ImmutableSortedDictionary<string, string> ApplyTo(ImmutableSortedDictionary<string, string> rows) =>
            Values
            ?? Changes.Aggregate(rows, (all, row) =>
                row.Value is null ? all.Remove(row.Key) : all.SetItem(row.Key, row.Value)
            );
    }
}
