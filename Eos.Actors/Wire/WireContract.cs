namespace Eos.Wire;

/// <summary>Records the fields that a codec reads, which make up its line in wire.contract.txt.</summary>
internal sealed class WireContract
{
    /// <summary>The kind of each field, by its number.</summary>
    public SortedDictionary<int, string> Fields { get; } = [];

    /// <summary>The names of the codecs of nested messages.</summary>
    public HashSet<string> Parts { get; } = [];
}
