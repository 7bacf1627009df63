using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Kv;

namespace Eos.Tests.Unit.Gateway;

public sealed class SavedConfigurationTests
{
    [Fact]
    public void A_few_passwords_are_saved_and_replaced()
    {
        var saved = ConfigText.Read(SavedConfiguration.Write(WithPasswords(1)));

        var change = SavedConfiguration.Replace(WithPasswords(2), saved);

        Assert.NotNull(change.Values["password:0"]);
        Assert.Null(change.Values["password:1"]);
    }

    [Theory]
    [InlineData(20_000, 20_000)]
    [InlineData(20_000, 1)]
    [InlineData(1, 20_000)]
    public void Many_passwords_neither_prevent_a_save_nor_change_in_a_load(int atSave, int atLoad)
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
