using Eos.Instance;
using Eos.Kernel;

namespace Eos.Identity;

/// <summary>The last recorded use of a credential. A token keeps it in its own record.</summary>
/// <param name="Time">The time in Unix seconds, or 0 if no use is recorded.</param>
/// <param name="Host">The client's address, or empty if the use was recorded before format 10.</param>
internal readonly record struct CredentialUse(long Time, string Host)
{
    /// <summary>The time after which a node reports a credential in use again, in seconds.</summary>
    public const long IntervalSeconds = 3600;

    private const int MaxHostLength = 64;

    public static readonly CredentialUse None = new(0, "");

    /// <summary>Returns a use as the given format stores it.</summary>
    public static CredentialUse At(Instant now, string host, int format) =>
        new(
            now.Seconds,
            format >= Levels.SafeDefaultsFormat
                ? string.Concat(PlainText.OneLine(host).EnumerateRunes().Take(MaxHostLength))
                : ""
        );

    public static CredentialUse Parse(string text) =>
        text.Split(' ', 2) is var fields && Digits.Parse<long>(fields[0]) is { } time
            ? new(time, fields.ElementAtOrDefault(1) ?? "")
            : None;

    /// <param name="id">A credential's id, with one of the prefixes in <see cref="CredentialIds"/>.</param>
    public static CredentialUse Of(string id, InstanceState instance) =>
        LocationOf(id) is var (section, key) && instance[section, key] is { } text ? Parse(text) : None;

    /// <summary>Returns the section and key of the configuration that hold the use of a credential.</summary>
    public static (string Section, string Key) LocationOf(string id) =>
        id.StartsWith(CredentialIds.AccessKey, StringComparison.Ordinal)
            ? (AccountSections.AccessKeyUse, id[CredentialIds.AccessKey.Length..])
            : (AccountSections.CredentialUse, id);

    /// <summary>Checks whether a new use is worth a write. Several nodes may report the same credential.</summary>
    public bool Supersedes(CredentialUse stored) =>
        Time - stored.Time >= IntervalSeconds / 2 || (stored.Host.Length == 0 && Host.Length > 0);

    public string Write() => $"{Time} {Host}".TrimEnd();
}
