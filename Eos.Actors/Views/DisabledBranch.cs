using Eos.Scheduling;

namespace Eos.Views;

/// <summary>Excludes a group's filesystems at and below a geotag from placement. <c>*</c> matches all.</summary>
internal sealed record DisabledBranch(string Geotag, string Group)
{
    /// <summary>The key of the default space that lists all disabled branches.</summary>
    public const string Key = "geo.disabled";

    public static List<DisabledBranch> All(ViewConfiguration configuration) =>
        Parse(configuration.SpaceKeys(LayoutPolicy.DefaultSpace).GetValueOrDefault(Key, ""));

    public static List<DisabledBranch> Parse(string text) =>
        [
            .. text.Split(',')
                .Select(branch => branch.Split('@'))
                .Where(parts => parts.Length == 2)
                .Select(parts => new DisabledBranch(parts[0], parts[1])),
        ];

    /// <summary>Formats the branches as a configuration value, or returns null if there are none.</summary>
    public static string? TextOf(IEnumerable<DisabledBranch> branches) =>
        string.Join(',', branches.Select(branch => $"{branch.Geotag}@{branch.Group}")) is { Length: > 0 } text
            ? text
            : null;

    public bool Includes(string geotag, string group) =>
        (Group == "*" || Group == group)
        && (Geotag == "*" || Geotag == geotag || geotag.StartsWith(Geotag + "::", StringComparison.Ordinal));
}
