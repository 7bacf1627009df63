using System.Globalization;

namespace Eos.Tests.Scenarios;

/// <summary>Scenario 97: expired recycle bin entries are purged once usage exceeds the configured ratio.</summary>
[Collection(WholeInstance.Name)]
public sealed class RecycleCleaning(ScenarioInstance instance) : Scenario(instance)
{
    private const string Bin = "/eos/dev/proc/recycle/uid:97";
    private readonly DateTime _today = DateTime.UtcNow;

    [Fact]
    public async Task G97_Expired_recycle_bin_entries_are_purged_and_recent_ones_are_kept()
    {
        await Ok($"chmod 777 {D}");
        await Ok($"recycle config --add-bin {D}");
        await Ok("recycle config --lifetime 31d");
        await Ok("recycle config --size 4G");
        await Ok("recycle config --ratio 0.0000001"); // 400 bytes
        foreach (var (name, days) in new[] { ("old", 180), ("older", 200), ("young", 14), ("today", 0) })
        {
            await Up(OneK, $"{D}/{name}", "-r 97 97");
            await Ok($"-r 97 97 rm {D}/{name}");
            if (days > 0)
                await Redate(name, days);
        }
        await Ok("recycle config --collect-interval 10s");
        await Ok("recycle config --remove-interval 10s");
        await Settles(
            async () =>
                string.Join(
                    ' ',
                    Lines(await Ok("find", "-f", Bin))
                        .Select(path => path.Split("#:#")[^1].Split('.')[0])
                        .Order(StringComparer.Ordinal)
                ),
            left => left == "today young",
            "what is old has gone"
        );
        await Settles(
            async () => $"{await Code($"stat {Bin}/{Folder(180)}")}",
            code => code != "0",
            "the folder of the day has gone with it"
        );
        await Ok("recycle config --collect-interval 1d");
        Assert.Equal(
            2,
            Lines(await Ok("recycle ls --all")).Count(line => line.Contains($"{D}/", StringComparison.Ordinal))
        );
    }

    /// <summary>Backdates a recycled file by moving it to the bin directory of an earlier day.</summary>
    private async Task Redate(string name, int days)
    {
        var path = Assert.Single(Lines(await Ok("find", "-f", Bin)), line =>
            line.Contains($"#:#{name}.", StringComparison.Ordinal)
        );
        var folder = $"{Bin}/{Folder(days)}";
        await Ok($"mkdir -p {folder}");
        await Ok("file", "rename", path, $"{folder}/{path.Split('/')[^1]}");
    }

    private string Folder(int days) =>
        _today.AddDays(-days).ToString("yyyy'/'MM'/'dd'/0'", CultureInfo.InvariantCulture);
}
