using Eos.Api;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>Exempts a version that a restore has made from the limit, so that it can be undone. Pure.</summary>
internal static class VersionProtection
{
    /// <summary>The value has the file's id, because a restored version passes its attributes on.</summary>
    public const string Key = "sys.eos.kept-until";

    /// <summary>How long no early purge takes what a restore has replaced.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromDays(7);

    public static string ValueFor(FileId file, Instant now) => $"{file}:{(now + Period).Seconds}";

    public static bool IsActive(FileRecord version, Instant now) =>
        version.Attributes.GetValueOrDefault(Key)?.Split(':') is [var id, var end]
        && id == $"{version.Id}"
        && Digits.Parse<long>(end) > now.Seconds;
}
