using System.Collections.Immutable;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Kv;
using Eos.Operations;

namespace Eos.Tests.Unit.Gateway;

public sealed class SavedConfigurationTests
{
    [Fact]
    public void A_load_revives_no_password_of_a_copy_that_an_earlier_release_has_saved()
    {
        var saved = WithPasswords(2).All.ToImmutableSortedDictionary(StringComparer.Ordinal);

        Assert.Empty(SavedConfiguration.Replace(WithPasswords(1), saved).Values);
    }

    [Theory]
    [InlineData("1", "2", "2")]
    [InlineData("1", "0", "0")]
    [InlineData("0", "2", "0")]
    [InlineData("1", null, "1")]
    public void A_load_does_not_undo_a_change_of_the_token_generation(string atSave, string? atLoad, string expected)
    {
        const string Key = $"/config/eosdev/space/default#{TokenRules.GenerationKey}";
        var saved = ConfigText.Read(SavedConfiguration.Write(InstanceState.Empty.With("global", Key, atSave)));

        var change = SavedConfiguration.Replace(InstanceState.Empty.With("global", Key, atLoad), saved);

        Assert.Equal(expected, change.Values.GetValueOrDefault($"global:{Key}", atLoad));
    }

    [Fact]
    public void A_reset_keeps_the_token_generation_so_that_no_later_load_returns_to_an_earlier_one()
    {
        var now = InstanceState.Empty.With("global", $"/config/eosdev/space/default#{TokenRules.GenerationKey}", "2");

        var reset = SavedConfiguration.Replace(now, ConfigText.Read(SavedConfiguration.Write(InstanceState.Empty)));

        Assert.Empty(reset.Values);
    }

    [Theory]
    [InlineData(20_000, 20_000)]
    [InlineData(2, 1)]
    [InlineData(1, 20_000)]
    public void Passwords_neither_prevent_a_save_nor_change_in_a_load(int atSave, int atLoad)
    {
        var text = SavedConfiguration.Write(WithPasswords(atSave).With("map", "/a/", "/b/"));

        var change = SavedConfiguration.Replace(WithPasswords(atLoad).With("map", "/c/", "/d/"), ConfigText.Read(text));

        Assert.InRange(text.Length, 1, KvLimits.MaxValue);
        Assert.Equal(["map:/a/", "map:/c/"], change.Values.Keys);
    }

    private static InstanceState WithPasswords(int count)
    {
        var row = new PasswordRow(AccountTable.FirstId, AccountTable.FirstId, new string('0', 64), 0, "laptop").Write();
        var values = Enumerable.Range(0, count).Select(id => (PasswordRow.Section, $"{id}", (string?)row));
        return InstanceState.Empty.With(InstanceState.Empty.EditsFor(values));
    }
}
