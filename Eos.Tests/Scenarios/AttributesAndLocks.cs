using System.Text.Json;
using Eos.Kernel;

namespace Eos.Tests.Scenarios;

/// <summary>Scenarios C: attributes, locks, size limits and effective ownership.</summary>
[Collection(WholeInstance.Name)]
public sealed class AttributesAndLocks(ScenarioInstance instance) : Scenario(instance)
{
    [Fact]
    public async Task C44_The_replica_default_sets_several_attributes_that_subdirectories_inherit()
    {
        await Ok($"attr set default=replica {D}");
        Assert.Equal(
            5,
            Lines(await Ok($"attr ls {D}")).Count(l => l.StartsWith("sys.forced.", StringComparison.Ordinal))
        );
        Assert.Contains("default", await Ok($"attr get sys.forced.space {D}"));
        await Ok($"mkdir {D}/below");
        Assert.Contains("sys.forced.layout=\"replica\"", await Ok($"attr ls {D}/below"));
    }

    [Fact]
    public async Task C46_A_missing_attribute_fails_with_ENODATA_and_an_exclusive_set_with_EEXIST()
    {
        await Ok($"attr set user.k=v {D}");
        await Ok($"attr rm user.k {D}");
        await Fails($"attr rm user.k {D}");
        await Fails(Errno.NoData, $"attr get user.missing {D}");
        await Ok($"attr -c set user.k=v {D}");
        await Fails(Errno.Exists, $"attr -c set user.k=w {D}");
    }

    [Fact]
    public async Task C47_Values_with_special_characters_are_preserved()
    {
        await Ok($"touch {D}/f");
        foreach (var value in new[] { "value\"quote", "v1&v2", "a=b", "ünï", "{\"x\":[1,2]}" })
        {
            foreach (var path in new[] { D, $"{D}/f" })
            {
                await Ok("attr", "set", $"user.x={value}", path);
                var json = JsonDocument.Parse(await Ok("-j", "fileinfo", path)).RootElement;
                Assert.Equal(value, json.GetProperty("xattr").GetProperty("user.x").GetString());
            }
        }
    }

    [Fact]
    public async Task A_value_of_64_KiB_is_stored_and_inherited_and_a_longer_one_is_rejected()
    {
        var rules = string.Join(',', Enumerable.Range(10_000, 5_957).Select(i => $"u:{i}:rx")) + ",u:30000:r";
        await Ok("attr", "set", $"sys.acl={rules}", D);
        await Ok($"mkdir {D}/below");
        await Ok($"touch {D}/below/f");
        foreach (var path in new[] { D, $"{D}/below" })
            Assert.Equal($"sys.acl=\"{rules}\"", (await Ok("attr", "get", "sys.acl", path)).TrimEnd());
        Assert.Contains("below", await Ok($"ls -l {D}"));
        await Fails(Errno.Invalid, $"acl u:1=r {D}");
    }

    [Fact]
    public async Task C48_An_attribute_is_set_and_removed_recursively()
    {
        await Ok($"mkdir -p {D}/a/b");
        await Ok($"attr -r set user.tag=all {D}");
        foreach (var path in new[] { D, $"{D}/a", $"{D}/a/b" })
            Assert.Contains("user.tag=\"all\"", await Ok($"attr ls {path}"));
        await Ok($"attr -r rm user.tag {D}");
        await Fails($"attr get user.tag {D}/a/b");
    }

    [Fact]
    public async Task C49_A_malformed_ACL_is_rejected() => await Fails(Errno.Invalid, $"attr set sys.acl=illegal {D}");

    [Fact]
    public async Task C51_A_lock_allows_access_only_to_its_holder()
    {
        await Ok($"chmod 777 {D}");
        var f = $"{D}/f";
        await Up(Passwd, f, "-r 2 2");
        await Ok($"-a app1 -r 2 2 file touch -l {f}");
        await Ok($"-a app1 -r 2 2 file touch -l {f}");
        await Fails($"-a app2 -r 2 2 file touch -l {f}");
        await DownFails(f, "-r 2 2");
        await DownFails(f, "-a app2 -r 2 2");
        await Down(f, "-a app1 -r 2 2");
        await Fails($"-a app2 -r 2 2 file touch -u {f}");
        await Ok($"-a app1 -r 2 2 file touch -u {f}");

        await Ok($"-a app1 -r 2 2 file touch -l {f} 0");
        await Settles(
            async () => $"{await Code($"-a app2 -r 2 2 file touch -l {f}")}",
            code => code == "0",
            "a lock that has run out"
        );
        await Ok($"-a app2 -r 2 2 file touch -u {f}");

        await Ok($"-a app1 -r 2 2 file touch -l {f} 1000 user");
        await Down(f, "-a app2 -r 2 2");
        await DownFails(f, "-a app1 -r 3 3");
        await Ok($"-a app1 -r 2 2 file touch -u {f}");
        await Ok($"-a app1 -r 2 2 file touch -l {f} 1000 app");
        await Down(f, "-a app1 -r 3 3");
        await DownFails(f, "-a app2 -r 2 2");
        await Ok($"-a app1 -r 2 2 file touch -u {f}");
    }

    [Fact]
    public async Task C52_The_min_and_max_file_sizes_of_a_directory_are_enforced()
    {
        await Ok($"attr set sys.forced.minsize=1000000 {D}");
        await UpFails(OneK, $"{D}/small");
        await Fails($"stat {D}/small");
        await Up(OneM, $"{D}/large");
        await Ok($"attr rm sys.forced.minsize {D}");
        await Ok($"attr set sys.forced.maxsize=1000000 {D}");
        await UpFails(OneM, $"{D}/larger");
        await Fails($"stat {D}/larger");
        await Up(OneK, $"{D}/smaller");
    }

    [Fact]
    public async Task C54_The_sys_owner_auth_attribute_must_match_the_whole_name()
    {
        await Ok($"chown 5:5 {D}");
        await Ok($"chmod 777 {D}");
        await Ok($"attr set sys.owner.auth=sss:nobody-no-such-user {D}");
        await Up(Passwd, $"{D}/own", "-r nobody nogroup");
        Assert.NotEqual("5", await Info($"{D}/own", "uid"));
        await Ok($"attr set sys.owner.auth=sss:nobody {D}");
        await Up(Passwd, $"{D}/theirs", "-r nobody nogroup");
        Assert.Equal("5", await Info($"{D}/theirs", "uid"));
    }
}
