using System.Collections.Immutable;
using System.Text.RegularExpressions;
using Eos.Api;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// Recognizes the files in the bin that were replaced, and not deleted. Their successor may have been closed and
/// renamed since, so they return private unless a file with their name says who may read them.
/// </summary>
internal static partial class EarlierStates
{
    private const string Field = "replaced",
        ShareField = "share";

    /// <param name="marks">The attributes that the file gets in the bin.</param>
    public static ImmutableSortedDictionary<string, string> Mark(
        ImmutableSortedDictionary<string, string> marks,
        FileRecord file
    ) => TraceFlags.Set(file.ShareId is { } id ? TraceFlags.Set(marks, ShareField, id) : marks, Field);

    /// <summary>Returns a file from the bin with the share id that it has passed to its successor, if any.</summary>
    public static FileRecord WithFormerShareId(FileRecord file) =>
        file.WithShareId(RecycleBin.Read<ulong?>(TraceOf(file), ShareField) ?? file.ShareId);

    public static string TraceOf(FileRecord file) => file.Attributes.GetValueOrDefault(RecycleNames.TraceKey, "{}");

    public static bool Contains(FileRecord file) =>
        RecycleBin.Read<bool>(TraceOf(file), Field)
        || NameUpToFormat9().IsMatch(file.Attributes.GetValueOrDefault(RecycleNames.PathKey, ""));

    [GeneratedRegex(@"\.replaced-\d{8}-\d{6}(\.[^./]*)?$")]
    private static partial Regex NameUpToFormat9();
}
