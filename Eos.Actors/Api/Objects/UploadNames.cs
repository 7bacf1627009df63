using System.Buffers;
using System.Globalization;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>
/// Names the entries of an S3 multipart upload: an empty file as its <i>record</i>, and a file for each part. They are
/// in the directory of the upload's key, so that one decision can publish the object and end the upload.
/// </summary>
internal static class UploadNames
{
    public const int MaxParts = 10_000;

    /// <summary>The number of hexadecimal digits in an upload id.</summary>
    public const int IdLength = 36;

    public const string Record = ".sys.a#.s3-upload-",
        Part = ".sys.a#.s3-part-";

    private const int NumberLength = 5;

    private static readonly SearchValues<char> HexDigits = SearchValues.Create("0123456789abcdef");

    public static bool IsId(ReadOnlySpan<char> text) => text.Length == IdLength && !text.ContainsAnyExcept(HexDigits);

    public static string RecordOf(string upload) => Record + upload;

    /// <summary>Returns the common prefix of the names of an upload's parts.</summary>
    public static string PartsOf(string upload) => $"{Part}{upload}-";

    public static string PartOf(string upload, int number) => PartsOf(upload) + FormatNumber(number);

    /// <summary>Returns the name of a part whose attributes are not known yet. It sorts after the numbers.</summary>
    public static string StagedPartOf(string upload, Guid unique) => $"{PartsOf(upload)}a{unique:n}";

    public static string FormatNumber(int part) => part.ToString("d5", CultureInfo.InvariantCulture);

    /// <summary>Returns the id of the upload whose record has this name, or null for any other name.</summary>
    public static string? IdOfRecord(string name) =>
        name.StartsWith(Record, StringComparison.Ordinal) && IsId(name.AsSpan(Record.Length))
            ? name[Record.Length..]
            : null;

    /// <summary>Returns the id of the upload whose part has this name, or null for any other name.</summary>
    public static string? IdOfPart(string name) => IsPart(name) ? name.Substring(Part.Length, IdLength) : null;

    /// <summary>Returns the number of a part, or null for a staged part and for any other name.</summary>
    public static int? NumberOf(string name) =>
        name.Length == Part.Length + IdLength + 1 + NumberLength
        && IsPart(name)
        && Digits.TryParse(name.AsSpan(^NumberLength), out int number)
            ? number
            : null;

    /// <summary>Checks for the name of a numbered or staged part.</summary>
    public static bool IsPart(string name) =>
        name.Length > Part.Length + IdLength + 1
        && name.StartsWith(Part, StringComparison.Ordinal)
        && IsId(name.AsSpan(Part.Length, IdLength))
        && name.AsSpan(Part.Length + IdLength) is ['-', .. var suffix]
        && !suffix.ContainsAnyExcept(HexDigits);

    public static bool IsRecordOrPart(string name) => IsPart(name) || IdOfRecord(name) is not null;
}
