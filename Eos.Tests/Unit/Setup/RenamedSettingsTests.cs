using Akka.Configuration;
using Eos.Host;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Setup;

public sealed class RenamedSettingsTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public static TheoryData<string> FormerNames =>
        [
            .. File.ReadLines(RepositoryFile.Path("Eos.Tests/Golden/released-keys.txt"))
                .Where(key => !Settings.Reference.HasPath(key) && !RemovedSettings.Contains(key)),
        ];

    public void Dispose() => _folder.Dispose();

    [Theory]
    [MemberData(nameof(FormerNames))]
    public void A_former_name_is_accepted_and_its_value_is_used(string former)
    {
        var config = ConfigurationFactory.ParseString($"{former} = 77");
        Assert.Empty(SettingKeys.FindErrors(config));
        var settings = new Settings(config.WithFallback(Settings.Reference), "eos");
        Assert.Equal(77, settings.Int(RenamedSettings.CurrentName(former)["eos.".Length..]));
    }

    [Fact]
    public void A_removed_setting_is_accepted() =>
        Assert.Empty(SettingKeys.FindErrors(ConfigurationFactory.ParseString("eos.gateway.permissions = eos")));

    [Fact]
    public void An_application_reads_a_default_by_its_former_name() =>
        Assert.Equal(TimeSpan.FromMinutes(30), new Settings(Config.Empty, "eos.node").Duration("token-life"));

    [Theory]
    [InlineData("token-life", "token-ttl")]
    [InlineData("token-ttl", "token-life")]
    public void The_command_line_overrides_the_file_under_either_name(string inFile, string onCommandLine)
    {
        File.WriteAllText(_folder.Of("eos.conf"), $"eos.node.{inFile} = 1m");
        var options = HostOptions.Parse([
            "--data",
            _folder.Path,
            "--config",
            _folder.Of("eos.conf"),
            "--set",
            $"eos.node.{onCommandLine}=2 m",
        ]);
        Assert.Empty(SettingsCheck.FindErrors(options));
        Assert.Equal(
            TimeSpan.FromMinutes(2),
            new Settings(NodeConfig.Given(options), "eos.node").Duration("token-ttl")
        );
    }
}
