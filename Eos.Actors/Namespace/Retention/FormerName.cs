using System.Collections.Immutable;
using System.Globalization;
using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Editors save by renaming the file, writing a new one and removing the old one. So a file in a directory with
/// versions remembers its last name for a short time, and its versions return to that name if it is removed.
/// </summary>
internal static class FormerName
{
    /// <summary>The value is `SECONDS/NAME`.</summary>
    public const string Key = "sys.eos.former-name";

    private const int LifetimeSeconds = 300;

    public static AttributesChanged Note(EntryRenamed renamed) =>
        new(
            renamed.Stamp,
            renamed.To,
            ImmutableSortedDictionary<string, string>.Empty.Add(Key, $"{renamed.Stamp.At.Seconds}/{renamed.From}"),
            []
        );

    /// <summary>Null: the file was not renamed recently.</summary>
    public static string? Find(FileRecord file, Instant now) =>
        file.Attributes.GetValueOrDefault(Key)?.Split('/') is [var time, var name]
        && long.TryParse(time, NumberStyles.None, CultureInfo.InvariantCulture, out var seconds)
        && now.Seconds - seconds < LifetimeSeconds
        && EosPath.CheckName(name) is null
            ? name
            : null;
}
