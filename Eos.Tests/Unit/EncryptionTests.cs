using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

/// <summary>Tests that requests for encryption are rejected, so that their data is never stored in plaintext.</summary>
public sealed class EncryptionTests
{
    private readonly NamespaceInMemory _eos = new();

    [Theory]
    [InlineData("sys.file.obfuscate", "1")]
    [InlineData("user.obfuscate.key", "k")]
    [InlineData("user.encrypted.fp", "1")]
    public void Encryption_attributes_are_rejected_on_directories_and_spaces(string key, string value)
    {
        var set = NoOptions.Add(key, value);
        Assert.Equal(Errno.NotSupported, _eos.Refusal(h => new ChangeAttributes(h, "/eos/dev", set, "", false)));
        Assert.Equal(
            Errno.NotSupported,
            _eos.Refusal(h => new Administer(h, "space", "config", ["default", $"space.attr.{key}={value}"], NoOptions))
        );
    }

    [Theory]
    [InlineData("eos.key", "secret")]
    [InlineData("eos.obfuscate", "1")]
    public void Opening_a_file_with_encryption_options_is_rejected(string key, string value)
    {
        _eos.Put("/eos/dev/f");
        var options = NoOptions.Add(key, value);
        Assert.Equal(Errno.NotSupported, _eos.Refusal(h => new OpenRead(h, "/eos/dev/f") { Options = options }));
        Assert.Equal(
            Errno.NotSupported,
            _eos.Refusal(h => new OpenWrite(h, "/eos/dev/f", 1, true, null) { Options = options })
        );
    }

    [Fact]
    public void An_encryption_attribute_from_an_earlier_release_blocks_writes_until_it_is_removed()
    {
        const string key = "sys.file.obfuscate";
        _eos.Put("/eos/dev/f");
        var directory = Assert.IsType<DirectoryInformation>(_eos.Do(h => new Inform(h, "/eos/dev"))).Directory;
        var stored = directory with { Attributes = directory.Attributes.Add(key, "1") };
        _eos.Damage(directory.Id, state => state with { Self = stored });
        _eos.ClearPathCache();

        Assert.Equal(Errno.NotSupported, _eos.Refusal(h => new OpenWrite(h, "/eos/dev/g", 1, true, null)));
        Assert.Equal(Errno.NotSupported, _eos.Refusal(h => new OpenUpdate(h, "/eos/dev/f")));
        Assert.IsType<Redirect>(_eos.Do(h => new OpenRead(h, "/eos/dev/f")));

        _eos.Must(h => new ChangeAttributes(h, "/eos/dev", NoOptions, key, false));
        _eos.Put("/eos/dev/g");
    }

    [Fact]
    public void Explicitly_disabling_obfuscation_is_accepted()
    {
        _eos.Must(h => new ChangeAttributes(h, "/eos/dev", NoOptions.Add("sys.file.obfuscate", "0"), "", false));
        var options = NoOptions.Add("eos.obfuscate", "0");
        Assert.IsType<Redirect>(_eos.Do(h => new OpenWrite(h, "/eos/dev/f", 1, true, null) { Options = options }));
    }
}
