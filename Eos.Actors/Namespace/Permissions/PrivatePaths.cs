using Eos.Api;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>
/// Lists the private entries below a directory that has lost its name, so that they stay private in its successor. Each
/// path is relative to the directory, and begins with a slash.
/// </summary>
internal static class PrivatePaths
{
    /// <summary>The attribute of a <see cref="NameVacated"/> step that holds the list.</summary>
    public const string Key = "sys.eos.private-paths";

    /// <summary>The directory itself, which also stands for a list that is too long.</summary>
    public const string Whole = "/";

    private const int MaxLength = 2000;

    public static string Format(IEnumerable<string> paths) =>
        string.Join('\0', paths.Distinct()) is { Length: <= MaxLength } text ? text : Whole;

    public static string[] Parse(string? text) => text?.Split('\0', StringSplitOptions.RemoveEmptyEntries) ?? [];

    public static FileRecord AddTo(FileRecord step, string list) =>
        list.Length == 0 ? step : step with { Attributes = step.Attributes.SetItem(Key, list) };

    /// <param name="name">The name that the user has vacated, or empty for all that are still free.</param>
    public static string Find(DirectoryState s, string name, uint uid, Instant now)
    {
        if (name.Length > 0)
            return s.Saves.Find(name, uid, now)?.File.Attributes.GetValueOrDefault(Key) ?? "";
        return Format(
            from step in s.Saves.Of(uid, now)
            where step.Name.Length == 0 || s.Entries.Find(step.Name) is null
            let below = Parse(step.File.Attributes.GetValueOrDefault(Key))
            from path in SaveRules.IsPrivate(s, step.File) ? below.Append("") : below
            select $"/{step.Name}{path}"
        );
    }
}
