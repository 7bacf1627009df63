using Akka.Configuration;
using Eos.Api;
using Eos.Fst;
using Eos.Tests.Support;
using Settings = Eos.Kernel.Settings;

namespace Eos.Tests.Unit.Fst;

/// <summary>Tests the detection of encryption on sample sysfs trees, which have the links of a real one.</summary>
public sealed class EncryptionProbeTests : IDisposable
{
    private const string Luks = "CRYPT-LUKS2-0f1e2d3c-data1",
        Lvm = "LVM-Zx81kq";

    private readonly TemporaryFolder _sysfs = new();
    private readonly List<string> _devices = [];

    public void Dispose() => _sysfs.Dispose();

    [Theory]
    [InlineData(Luks, true)]
    [InlineData("CRYPT-LUKS1-0f1e2d3c-old", true)]
    [InlineData("CRYPT-PLAIN-scratch", true)]
    [InlineData("CRYPT-INTEGRITY-data1", false)]
    [InlineData("CRYPT-VERITY-0f1e2d3c-root", false)]
    [InlineData(Lvm, false)]
    [InlineData("", false)]
    public void Only_a_mapping_that_encrypts_counts(string uuid, bool isEncrypted) =>
        Assert.Equal(isEncrypted, IsEncrypted(Mapping(uuid, Disk())));

    [Fact]
    public void LVM_is_encrypted_only_if_all_of_its_devices_are()
    {
        Assert.True(IsEncrypted(Mapping(Lvm, Mapping(Luks, Disk()), Mapping(Luks, Partition(Disk())))));
        Assert.False(IsEncrypted(Mapping(Lvm, Mapping(Luks, Disk()), Partition(Disk()))));
        Assert.True(IsEncrypted(Mapping(Luks, Mapping(Lvm, Disk(), Disk()))));
    }

    [Fact]
    public void A_partition_is_as_encrypted_as_its_whole_device()
    {
        Assert.False(IsEncrypted(Partition(Disk())));
        Assert.True(IsEncrypted(Partition(Raid(Mapping(Luks, Disk()), Mapping(Luks, Disk())))));
    }

    [Fact]
    public void Partitions_and_volumes_of_one_disk_have_the_same_disk()
    {
        var disk = Disk();

        Assert.Single(DisksOf(disk));
        Assert.Equal(DisksOf(disk), DisksOf(Mapping(Lvm, Mapping(Luks, Partition(disk)))));
        Assert.NotEqual(DisksOf(disk), DisksOf(Partition(Disk())));

        List<string> DisksOf(string device) =>
            [.. BlockDevice.Of(new(8, (uint)_devices.IndexOf(device)), _sysfs.Path).FindDisks()];
    }

    [Fact]
    public void A_file_system_without_a_device_is_not_encrypted() =>
        Assert.Equal(EncryptionKind.None, BlockDevice.Of(new(0, 45), _sysfs.Path).DetectEncryption());

    [Theory]
    [InlineData("crypt=aes-xts-plain64", "dm-crypt")]
    [InlineData("crypt=aes-xts-plain64 crypt=serpent-xts-plain64", "dm-crypt")]
    [InlineData("crypt=aes-xts-plain64 linear=8:16", "none")]
    [InlineData("linear=8:16", "none")]
    [InlineData("crypt=cipher_null-ecb", "none")]
    [InlineData("crypt=capi:ecb_cipher_null_-plain", "none")]
    [InlineData("", "unverified")]
    [InlineData(null, "unverified")]
    public void LUKS_counts_only_if_all_of_its_targets_are_known_to_have_a_cipher(string? targets, string expected)
    {
        var volume = Mapping(Luks, Disk());
        File.Delete(UdevEntryOf(volume));
        if (targets is not null)
            File.WriteAllText(UdevEntryOf(volume), $"E:DM_NAME=data1\nE:EOS_DM_TARGETS={targets}\n");

        Assert.Equal(expected, KindOf(volume).Name());
        Assert.Equal(expected, KindOf(Mapping(Lvm, Mapping(Luks, Disk()), volume)).Name());
    }

    [LinuxFact]
    public async Task The_udev_rule_records_the_type_and_cipher_of_each_target_and_no_key()
    {
        var rule = File.ReadAllText(Path.Combine(Architecture.SourceTree.Root, "deploy/eos.rules"));
        const string Table = "echo 0 8 crypt aes-xts-plain64 0123 0 8:16 0; echo 8 8 linear 8:16 8";
        var script = rule.Split('\'')[1].Replace("$$", "$").Replace("/sbin/dmsetup", "dmsetup");

        var outcome = await Child.RunAsync("/bin/sh", ["-c", $"dmsetup() {{ {Table}; }}; {script}"], []);

        Assert.Equal("crypt=aes-xts-plain64 linear=8:16\n", outcome.Output);
    }

    [Fact]
    public void A_stack_is_encrypted_if_no_disk_can_be_reached_without_passing_LUKS() => Seeds.ForAll(30, random =>
        {
            var (top, exposedDisks) = Stack(random, depth: 3);
            Assert.Equal(exposedDisks == 0, IsEncrypted(top));
        });

    [Fact]
    public void A_declaration_covers_its_directory_and_those_below_it_on_the_same_file_system()
    {
        var declared = Directory.CreateDirectory(_sysfs.Of("data1")).FullName;
        Directory.CreateDirectory(_sysfs.Of("data10"));
        Directory.CreateSymbolicLink($"{declared}/elsewhere", "/proc");
        Directory.CreateSymbolicLink($"{declared}/beside", _sysfs.Of("data10"));
        Directory.CreateSymbolicLink(_sysfs.Of("link"), declared);
        var probe = new EncryptionProbe([declared, _sysfs.Of("missing")]);

        Assert.Equal(EncryptionKind.Declared, Detect(declared));
        Assert.Equal(EncryptionKind.Declared, Detect($"{declared}/not/yet"));
        Assert.Equal(EncryptionKind.None, Detect($"{declared}/elsewhere"));
        Assert.Equal(EncryptionKind.None, Detect($"{declared}/beside"));
        Assert.Equal(EncryptionKind.None, Detect($"{declared}/beside/not/yet"));
        Assert.Equal(EncryptionKind.Declared, Detect(_sysfs.Of("link")));
        Assert.Equal(EncryptionKind.None, Detect($"{declared}/../data10"));
        Assert.Equal(EncryptionKind.None, Detect(_sysfs.Of("data10")));
        Assert.Equal(EncryptionKind.None, Detect(_sysfs.Of("missing")));
        Assert.Equal(EncryptionKind.DmCrypt, probe.WithDeclarations(EncryptionKind.DmCrypt, declared));
        Assert.Equal(EncryptionKind.Declared, probe.WithDeclarations(EncryptionKind.Unverified, declared));

        // The test's own folder may really be encrypted.
        EncryptionKind Detect(string path) => probe.WithDeclarations(EncryptionKind.None, path);
    }

    [Fact]
    public void A_relative_declaration_is_rejected()
    {
        var node = new Settings(ConfigurationFactory.ParseString("eos.node.encrypted-paths = [data1]"), "eos.node");

        var error = Assert.Throws<ConfigurationException>(() => EncryptionProbe.From(node));

        Assert.Equal("eos.node.encrypted-paths must be a list of absolute paths, but is 'data1'", error.Message);
    }

    private (string Device, int ExposedDisks) Stack(Random random, int depth)
    {
        if (depth == 0 || random.Next(6) == 0)
            return (random.Next(2) == 0 ? Disk() : Partition(Disk()), 1);
        var lower = Enumerable.Range(0, random.Next(1, 3)).Select(_ => Stack(random, depth - 1)).ToList();
        string[] devices = [.. lower.Select(one => one.Device)];
        var exposed = lower.Sum(one => one.ExposedDisks);
        return random.Next(3) switch
        {
            0 => (Mapping(Luks, devices), 0),
            1 => (Mapping(Lvm, devices), exposed),
            _ => (Partition(Raid(devices)), exposed),
        };
    }

    private bool IsEncrypted(string device) => KindOf(device).IsEncrypted();

    private EncryptionKind KindOf(string device) =>
        BlockDevice.Of(new(8, (uint)_devices.IndexOf(device)), _sysfs.Path, udev: _sysfs.Path).DetectEncryption();

    private string UdevEntryOf(string device) => _sysfs.Of($"b8:{_devices.IndexOf(device)}");

    private string Disk() => WithSlaves(Add(_sysfs.Of("devices/pci0/host0/target0/block"), "sd"), []);

    private string Raid(params string[] lower) => WithSlaves(Add(_sysfs.Of("devices/virtual/block"), "md"), lower);

    private string Partition(string whole)
    {
        var device = Add(whole, "part");
        File.WriteAllText($"{device}/partition", "1\n");
        return device;
    }

    private string Mapping(string uuid, params string[] lower)
    {
        var device = WithSlaves(Add(_sysfs.Of("devices/virtual/block"), "dm-"), lower);
        Directory.CreateDirectory($"{device}/dm");
        File.WriteAllText($"{device}/dm/uuid", $"{uuid}\n");
        File.WriteAllText($"{device}/dev", $"8:{_devices.IndexOf(device)}\n");
        File.WriteAllText(UdevEntryOf(device), "E:EOS_DM_TARGETS=crypt=aes-xts-plain64\n");
        return device;
    }

    private string Add(string parent, string prefix)
    {
        var device = Directory.CreateDirectory($"{parent}/{prefix}{_devices.Count}").FullName;
        Link(_sysfs.Of("dev/block"), $"8:{_devices.Count}", device);
        _devices.Add(device);
        return device;
    }

    private static string WithSlaves(string device, string[] lower)
    {
        Directory.CreateDirectory($"{device}/slaves");
        foreach (var slave in lower)
            Link($"{device}/slaves", Path.GetFileName(slave), slave);
        return device;
    }

    private static void Link(string folder, string name, string target)
    {
        Directory.CreateDirectory(folder);
        Directory.CreateSymbolicLink($"{folder}/{name}", Path.GetRelativePath(folder, target));
    }
}
