using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Scheduling;

/// <summary>The I/O settings of one transfer.</summary>
/// <param name="Bandwidth">The max rate in MB/s (1 MB is 1,000,000 bytes), or 0 for unlimited.</param>
/// <param name="Type">EOS's <c>iotype</c>, which sets how the file is written, or empty for the default.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record IoPlan(uint Bandwidth, string Type)
{
    public static readonly IoPlan None = new(0, "");

    /// <summary>Whether each block is synced to stable storage before the next one is accepted.</summary>
    public bool SyncsEach => Type is "sync" or "dsync";

    /// <summary>EOS's <c>iopriority</c>, or empty for the default.</summary>
    internal string Priority { get; init; } = "";

    /// <summary>The transfer's share of a busy disk, where the default <c>be:4</c> has 16. It is 0 for that.</summary>
    internal uint DiskWeight =>
        Priority.Split(':') switch
        {
            ["idle"] => 1,
            ["be", [>= '0' and <= '7' and not '4' and var level]] => 4 * (uint)('8' - level),
            ["rt", [>= '0' and <= '7' and var level]] => 32 + (16 * (uint)('8' - level)),
            _ => 0,
        };
}

/// <summary>The inputs for choosing an I/O policy.</summary>
/// <param name="Writes">True for an upload, false for a download.</param>
/// <param name="Space">Returns the value of a space setting, or null if it is not set.</param>
/// <param name="Attributes">The directory's attributes.</param>
/// <param name="Asked">The options that the client requested.</param>
/// <param name="App">The application name that the client sent.</param>
/// <param name="IsUser">Checks whether a user name or uid is the caller's.</param>
/// <param name="IsGroup">Checks whether a group is the caller's.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record IoQuestion(
    bool Writes,
    Func<string, string?> Space,
    IReadOnlyDictionary<string, string> Attributes,
    RequestOptions Asked,
    string App,
    Func<string, bool> IsUser,
    Func<string, bool> IsGroup
)
{
    /// <summary>All keys that are set for the space.</summary>
    public IEnumerable<string> SpaceKeys { get; init; } = [];
}

/// <summary>
/// Resolves the I/O policies <c>bandwidth</c>, <c>iotype</c>, <c>iopriority</c> and <c>schedule</c>. As in EOS,
/// precedence rises from the space (<c>policy.bandwidth</c>, then with <c>:r</c>), through its group, user and
/// application settings (<c>bandwidth:r.app:name</c>) and the directory's <c>sys.forced.*</c>, to the client.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class IoPolicy
{
    public static readonly string[] Names = ["bandwidth", "iotype", "iopriority", "schedule"];

    /// <summary>The option keys with which clients request a policy.</summary>
    public const string BandwidthKey = "eos.iobw",
        TypeKey = "eos.iotype";

    private static readonly string[] Types = ["direct", "sync", "csync", "dsync"];

    public static IoPlan Decide(IoQuestion q) =>
        new(
            Digits.TryParse(q.Asked.Bandwidth is { } own ? own : ValueOf(q, "bandwidth"), out uint rate) ? rate : 0,
            q.Asked.IoType ?? ValueOf(q, "iotype") ?? ""
        )
        {
            Priority = ValueOf(q, "iopriority") ?? "",
        };

    /// <summary>Checks whether any of these space or directory keys can affect <see cref="Decide"/>.</summary>
    internal static bool HasPolicyKey(IEnumerable<string> keys) =>
        keys.Any(key =>
            key.Contains("bandwidth", StringComparison.Ordinal)
            || key.Contains("iotype", StringComparison.Ordinal)
            || key.Contains("iopriority", StringComparison.Ordinal)
        );

    /// <summary>Returns EINVAL if a policy's value is invalid, or null. Unknown policies are not checked.</summary>
    /// <param name="name">For example <c>bandwidth</c>, <c>bandwidth:r</c> or <c>bandwidth:w.app:name</c>.</param>
    public static Refusal? Check(string name, string value)
    {
        var plain = name.Split(':', 2)[0];
        var isGood = plain switch
        {
            "bandwidth" => Digits.TryParse(value, out uint _),
            "iotype" => Types.Contains(value),
            "iopriority" => value.Split(':') is ["idle"] or ["rt" or "be", [>= '0' and <= '7']],
            "schedule" => value is "0" or "1",
            _ => true,
        };
        return isGood
            ? null
            : new Refusal(
                Errno.Invalid,
                plain switch
                {
                    "bandwidth" => $"bandwidth must be a number of MB/s, not '{value}'",
                    "iotype" => $"iotype must be one of {string.Join(' ', Types)}, not '{value}'",
                    "iopriority" => $"iopriority must be idle, rt:0 to rt:7 or be:0 to be:7, not '{value}'",
                    _ => $"schedule must be 0 or 1, not '{value}'",
                }
            );
    }

    private static string? ValueOf(IoQuestion q, string policy)
    {
        var way = q.Writes ? $"{policy}:w" : $"{policy}:r";
        return q.Attributes.GetValueOrDefault($"sys.forced.{way}")
            ?? q.Attributes.GetValueOrDefault($"sys.forced.{policy}")
            ?? Scoped(q, way, "app", name => name == q.App)
            ?? Scoped(q, way, "user", q.IsUser)
            ?? Scoped(q, way, "group", q.IsGroup)
            ?? q.Space($"policy.{way}")
            ?? q.Space($"policy.{policy}");
    }

    private static string? Scoped(IoQuestion q, string way, string scope, Func<string, bool> isMeant)
    {
        foreach (var prefix in (string[])[$"{way}.{scope}:", $"policy.{way}.{scope}:"])
            if (
                q.SpaceKeys.FirstOrDefault(key =>
                    key.StartsWith(prefix, StringComparison.Ordinal) && isMeant(key[prefix.Length..])
                ) is
                { } key
            )
                return q.Space(key);
        return null;
    }
}
