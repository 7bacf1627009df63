using System.ComponentModel;
using System.Globalization;
using Eos.Api;
using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;

namespace Eos.Views;

/// <summary>Validates and sets the configuration keys of a filesystem.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class FsKeys
{
    private static readonly HashSet<string> NumericKeys =
    [
        "scaninterval",
        "scan_rain_interval",
        "scanrate",
        "scan_disk_interval",
        "scan_ns_interval",
        "scan_ns_rate",
        "scan_altxs_interval",
        "altxs_sync_interval",
        "graceperiod",
        "drainperiod",
        "filestickyproxydepth",
        "max.ropen",
        "max.wopen",
    ];

    private static readonly HashSet<string> TextKeys =
    [
        "altxs_sync",
        "proxygroup",
        FsConfiguration.GeotagKey,
        "sharedfs",
        "s3credentials",
        "statuscomment",
    ];

    /// <summary>
    /// Returns EINVAL for an unknown key, an invalid value, or <c>empty</c> on a filesystem with files; otherwise null.
    /// </summary>
    /// <param name="fs">The filesystem, or null to skip the checks that depend on it.</param>
    public static Refusal? Check(string key, string value, ViewState.Heard? fs)
    {
        if (key == FsConfiguration.StatusKey)
            return CheckStatus(value, fs);
        if (key == FsConfiguration.HeadroomKey)
            return ByteCount.Parse(value) is null ? Invalid($"headroom must be a size, not '{value}'") : null;
        if (NumericKeys.Contains(key))
            return Digits.TryParse(value, out ulong _) ? null : Invalid($"{key} must be a number, not '{value}'");
        return TextKeys.Contains(key) && !value.Any(char.IsControl)
            ? null
            : Invalid($"not an allowed parameter: '{key}'");
    }

    /// <summary>Checks whether the key is a configuration key of filesystems.</summary>
    public static bool IsKey(string key) =>
        key is FsConfiguration.StatusKey or FsConfiguration.HeadroomKey
        || NumericKeys.Contains(key)
        || TextKeys.Contains(key);

    /// <summary>
    /// Returns the revision that sets a key of a filesystem. It also stores the uuid, which adds a self-registered
    /// filesystem to the configuration.
    /// </summary>
    public static Revision Set(ViewState.Heard fs, string key, string value)
    {
        var identity = fs.Report.Identity;
        var stored =
            key == FsConfiguration.HeadroomKey && ByteCount.Parse(value) is { } bytes
                ? bytes.ToString(CultureInfo.InvariantCulture)
                : value;
        var revision = Revision
            .Set(FsConfiguration.Section, FsConfiguration.KeyOf(identity.Id, key), stored)
            .Named(identity);
        return key == FsConfiguration.StatusKey ? revision.WithoutDrain(identity.Id) : revision;
    }

    /// <summary>Clears the drain status, so that a drain that is still configured starts again.</summary>
    internal static Revision WithoutDrain(this Revision revision, FsId fs) =>
        DrainStatus.Keys.Aggregate(revision, (some, key) => some.With(fs, key, null));

    /// <summary>Unregisters a filesystem, removing all keys but the uuid, which reserves its fsid.</summary>
    internal static Revision Unregistered(this Revision revision, FstProtocol.FsIdentity fs, FsConfiguration keys) =>
        keys
            .Values.Keys.Aggregate(revision, (some, key) => some.With(fs.Id, key, null))
            .With(fs.Id, FsConfiguration.UuidKey, fs.Uuid)
            .With(fs.Id, FsConfiguration.UnregisteredKey, 1);

    internal static Revision With(this Revision revision, FsId fs, string key, object? value) =>
        revision.And(
            FsConfiguration.Section,
            FsConfiguration.KeyOf(fs, key),
            value is null ? null : Convert.ToString(value, CultureInfo.InvariantCulture)
        );

    /// <summary>Adds the uuid that owns the fsid from now on, and the filesystem's host, path and group.</summary>
    public static Revision Named(this Revision revision, FstProtocol.FsIdentity identity) =>
        revision
            .And(FsConfiguration.Section, FsConfiguration.KeyOf(identity.Id, FsConfiguration.UuidKey), identity.Uuid)
            .And(FsConfiguration.Section, FsConfiguration.KeyOf(identity.Id, FsConfiguration.HostKey), identity.Node)
            .And(FsConfiguration.Section, FsConfiguration.KeyOf(identity.Id, FsConfiguration.PathKey), identity.Path)
            .And(FsConfiguration.Section, FsConfiguration.KeyOf(identity.Id, FsConfiguration.GroupKey), identity.Group);

    private static Refusal? CheckStatus(string value, ViewState.Heard? fs)
    {
        if (FsConfiguration.Parse(value) is not { } status)
            return Invalid(
                $"configstatus must be one of rw, wo, ro, drain, groupdrain, draindead, empty and off, not '{value}'"
            );
        return status == FstProtocol.ConfigStatus.Empty && fs is { Report.Usage.Replicas: > 0 and var files }
            ? Invalid(
                $"filesystem {fs.Report.Identity.Id} has {files} files and can't be set to empty: see them with "
                    + $"'fs dumpmd {fs.Report.Identity.Id}', move them away with 'fs config "
                    + $"{fs.Report.Identity.Id} configstatus=drain'"
            )
            : null;
    }

    private static Refusal Invalid(string text) => new(Errno.Invalid, text);
}
