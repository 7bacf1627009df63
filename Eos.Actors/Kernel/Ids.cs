using System.Globalization;

namespace Eos.Kernel;

/// <summary>
/// Identifies a file within the instance. Ids are never reused and are not ordered by time across nodes. The value 0
/// means no file.
/// </summary>
public readonly record struct FileId(ulong Value) : IComparable<FileId>
{
    /// <summary>The EOS inode: the id shifted left by 28 bits or, if too large, with the top bit set.</summary>
    public ulong Inode => Value < 1UL << 35 ? Value << 28 : Value | 1UL << 63;

    public int CompareTo(FileId other) => Value.CompareTo(other.Value);

    /// <summary>Formats the id as an EOS fxid: at least eight lowercase hexadecimal digits.</summary>
    public override string ToString() => Value.ToString("x8", CultureInfo.InvariantCulture);
}

/// <summary>
/// Identifies a directory within the instance. Ids are never reused. The value 1 is the root, and 0 means no directory
/// (detached).
/// </summary>
public readonly record struct DirectoryId(ulong Value) : IComparable<DirectoryId>
{
    /// <summary>The directory `/`.</summary>
    public static readonly DirectoryId Root = new(1);

    public int CompareTo(DirectoryId other) => Value.CompareTo(other.Value);

    /// <summary>Formats the id as 16 hex digits, which is also the entity id of the directory's actor.</summary>
    public override string ToString() => Value.ToString("x16", CultureInfo.InvariantCulture);
}

/// <summary>Identifies a filesystem by a number from 1 to 65534, as in EOS. The value 0 means no filesystem.</summary>
public readonly record struct FsId(uint Value) : IComparable<FsId>
{
    public int CompareTo(FsId other) => Value.CompareTo(other.Value);

    public override string ToString() => Value.ToString(CultureInfo.InvariantCulture);
}

/// <summary>
/// Identifies one operation of one client, so that a retry gets the same response as the first attempt.
/// </summary>
[Wire("op")]
public readonly partial record struct OpId([Field(1)] Guid Client, [Field(2)] ulong Number)
{
    /// <summary>Formats the id as <c>client/number</c>, with 32 hexadecimal digits and a decimal number.</summary>
    public override string ToString() => $"{Client:n}/{Number.ToString(CultureInfo.InvariantCulture)}";

    /// <summary>Parses the format that <see cref="ToString"/> produces.</summary>
    public static bool TryParse(string? text, out OpId op)
    {
        op = default;
        var slash = text?.IndexOf('/') ?? -1;
        if (slash < 0 || !Guid.TryParseExact(text.AsSpan(0, slash), "n", out var client))
            return false;
        if (!Digits.TryParse(text.AsSpan(slash + 1), out ulong number))
            return false;
        op = new OpId(client, number);
        return true;
    }
}

/// <summary>
/// Identifies one open of a file for writing by the operation that requested it, so that a retry finds the same open.
/// </summary>
[Wire("open")]
public readonly partial record struct OpenId([Field(1, 2)] OpId Op)
{
    public override string ToString() => Op.ToString();

    /// <summary>Parses the format that <see cref="ToString"/> produces.</summary>
    public static bool TryParse(string? text, out OpenId open)
    {
        var known = OpId.TryParse(text, out var op);
        open = new OpenId(op);
        return known;
    }
}
