using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Supports editors that save by renaming a file, writing a new one and removing the old one. A renamed file in a
/// versioned directory briefly remembers its former name, to which its versions return if it is removed.
/// </summary>
internal static class FormerName
{
    /// <summary>The attribute that holds the rename time and the former name, as <c>SECONDS/NAME</c>.</summary>
    public const string Key = "sys.eos.former-name";

    private const int LifetimeSeconds = 300;

    public static AttributesChanged Record(EntryRenamed renamed) =>
        new(
            renamed.Stamp,
            renamed.To,
            ImmutableSortedDictionary<string, string>.Empty.Add(Key, $"{renamed.Stamp.At.Seconds}/{renamed.From}"),
            []
        );

    /// <summary>Returns the file's former name, or null if it was not renamed recently.</summary>
    public static string? Find(FileRecord file, Instant now) =>
        file.Attributes.GetValueOrDefault(Key)?.Split('/') is [var time, var name]
        && Digits.TryParse(time, out long seconds)
        && now.Seconds - seconds < LifetimeSeconds
        && EosPath.CheckName(name) is null
            ? name
            : null;
}
