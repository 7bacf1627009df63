using Eos.Api;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Reads what Linux knows about a block device from the device's folder in sysfs.</summary>
/// <param name="folder">The folder, or a link to it. It is missing for a file system without a device.</param>
/// <param name="udev">The folder in which udev stores the properties of devices.</param>
internal sealed class BlockDevice(string folder, string udev)
{
    private const string UdevDatabase = "/run/udev/data";

    /// <summary>Begins the property in which <c>deploy/eos.rules</c> lists each target as type=cipher.</summary>
    private const string TargetsPrefix = "E:EOS_DM_TARGETS=";

    /// <summary>The position of <c>io_ticks</c> in the file <c>stat</c> (Documentation/block/stat.rst).</summary>
    private const int BusyField = 9;

    /// <summary>The prefixes of the device mapper UUIDs that cryptsetup gives to encrypting devices.</summary>
    private static readonly string[] CryptPrefixes = ["CRYPT-LUKS", "CRYPT-PLAIN"];

    public static BlockDevice Of(DeviceNumber number, string sysfs = "/sys", string udev = UdevDatabase) =>
        new($"{sysfs}/dev/block/{number.Major}:{number.Minor}", udev);

    /// <summary>Returns the total time the device had requests in flight, or zero without a device.</summary>
    public TimeSpan ReadBusyTime()
    {
        var counts = $"{folder}/stat";
        if (!File.Exists(counts))
            return TimeSpan.Zero;
        var numbers = File.ReadAllText(counts).Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return numbers.Length > BusyField && Digits.TryParse(numbers[BusyField], out long ms)
            ? TimeSpan.FromMilliseconds(ms)
            : TimeSpan.Zero;
    }

    /// <summary>Returns the names of the whole disks below this device, or none without a device.</summary>
    public IEnumerable<string> FindDisks()
    {
        if (!Directory.Exists(folder))
            return [];

        var real = Directory.ResolveLinkTarget(folder, true)?.FullName ?? folder;
        return File.Exists($"{folder}/partition")
            ? new BlockDevice(Path.GetDirectoryName(real)!, udev).FindDisks()
            : FindDisksOfAll($"{folder}/slaves").DefaultIfEmpty(Path.GetFileName(real));
    }

    /// <summary>Returns the sorted names of the whole disks below the devices to which a folder has links.</summary>
    public static IEnumerable<string> FindDisksOfAll(string links) =>
        ListDevices(links)
            .SelectMany(device => new BlockDevice(device, UdevDatabase).FindDisks())
            .Distinct()
            .Order(StringComparer.Ordinal);

    /// <summary>Returns the weakest encryption on the paths from this device to the hardware.</summary>
    public EncryptionKind DetectEncryption()
    {
        var uuid = File.Exists($"{folder}/dm/uuid") ? File.ReadAllText($"{folder}/dm/uuid") : "";
        var isCrypt = Array.Exists(CryptPrefixes, prefix => uuid.StartsWith(prefix, StringComparison.Ordinal));
        var own = isCrypt ? VerifyTargets() : EncryptionKind.None;
        if (own != EncryptionKind.None)
            return own;

        // A partition lists no lower devices. Its folder is inside that of the whole device.
        if (File.Exists($"{folder}/partition") && Directory.ResolveLinkTarget(folder, true) is { } partition)
            return new BlockDevice(Path.GetDirectoryName(partition.FullName)!, udev).DetectEncryption();
        return DetectEncryptionOfAll($"{folder}/slaves", udev);
    }

    /// <summary>Returns the weakest encryption of the devices to which a folder has links.</summary>
    public static EncryptionKind DetectEncryptionOfAll(string links, string udev = UdevDatabase)
    {
        var kinds = Array.ConvertAll(ListDevices(links), device => new BlockDevice(device, udev).DetectEncryption());
        if (kinds.Length == 0 || kinds.Contains(EncryptionKind.None))
            return EncryptionKind.None;
        return kinds.Contains(EncryptionKind.Unverified) ? EncryptionKind.Unverified : EncryptionKind.DmCrypt;
    }

    /// <summary>
    /// Checks that each target of the mapping has a real cipher. The UUID does not show that: a volume whose encryption
    /// has only begun has it too. Only root may read the table, so a udev rule copies it into udev's database.
    /// </summary>
    private EncryptionKind VerifyTargets()
    {
        var entry = $"{udev}/b{File.ReadAllText($"{folder}/dev").Trim()}";
        var properties = File.Exists(entry) ? File.ReadAllLines(entry) : [];
        var line = Array.Find(properties, property => property.StartsWith(TargetsPrefix, StringComparison.Ordinal));
        if (line?[TargetsPrefix.Length..].Split(' ', StringSplitOptions.RemoveEmptyEntries) is not [_, ..] targets)
            return EncryptionKind.Unverified;
        return Array.TrueForAll(targets, Encrypts) ? EncryptionKind.DmCrypt : EncryptionKind.None;

        static bool Encrypts(string target) =>
            target.StartsWith("crypt=", StringComparison.Ordinal) && !target.Contains("null", StringComparison.Ordinal);
    }

    private static string[] ListDevices(string links) =>
        Directory.Exists(links) ? Directory.GetFileSystemEntries(RealPathOf(links)) : [];

    /// <summary>Resolves a link to a folder's parent, because .NET resolves relative links by their text.</summary>
    private static string RealPathOf(string path) =>
        Directory.ResolveLinkTarget(Path.GetDirectoryName(path)!, true) is { } parent
            ? Path.Combine(parent.FullName, Path.GetFileName(path))
            : path;
}

/// <summary>The number of the device that holds a file system.</summary>
internal readonly record struct DeviceNumber(uint Major, uint Minor);
