using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>
/// Updates access times only where configured, and no more often than the configured resolution, because each update is
/// a persisted change.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class AccessTimeRules
{
    /// <summary>The directory attribute that overrides the space's setting for the directory's files.</summary>
    public const string ForceKey = "sys.force.atime";

    /// <summary>The space setting for the min number of seconds between access time updates.</summary>
    public const string SpaceKey = "atime";

    /// <summary>Returns the min time between updates, or null if access times are not recorded.</summary>
    public static TimeSpan? Resolution(IReadOnlyDictionary<string, string> attributes, string? ofSpace)
    {
        var text = attributes.TryGetValue(ForceKey, out var forced) ? forced : ofSpace;
        return Digits.TryParse(text, out uint seconds) && seconds > 0 ? TimeSpan.FromSeconds(seconds) : null;
    }

    public static bool IsDue(FileRecord file, TimeSpan resolution, Instant now) =>
        !file.IsLink && now - file.Accessed >= resolution;

    public static Decision NoteAccess(DirectoryState s, NoteAccess m, Facts facts) =>
        s.Life == Life.Live
        && s.Entries.Find(m.Name) is FileEntry { File: var file }
        && file.Id == m.File
        && IsDue(file, m.Resolution, facts.Now)
            ? Decision.Accept(new FileAccessed(new Stamp(m.Op, 0, facts.Now), m.Name, m.File), reply: null)
            : Decision.Nothing;

    /// <summary>Returns an error if the attribute's value is invalid, or null.</summary>
    public static Refusal? Check(string key, string value) =>
        key == ForceKey && !Digits.TryParse(value, out uint _)
            ? new Refusal(Errno.Invalid, $"'{value}' is not a number of seconds")
            : null;
}
