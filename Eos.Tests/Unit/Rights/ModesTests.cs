using Eos.Kernel;

namespace Eos.Tests.Unit.Rights;

public class ModesTests
{
    [Theory]
    [InlineData("700", 448)]
    [InlineData("0644", 420)]
    [InlineData("2755", 1517)]
    [InlineData("0", 0)]
    public void A_mode_is_parsed_and_formatted_in_octal(string text, uint mode)
    {
        Assert.Equal(mode, Modes.Parse(text));
        Assert.Equal(text.PadLeft(4, '0'), Modes.Format(Modes.DirectoryType | mode));
    }

    [Theory]
    [InlineData("")]
    [InlineData("8")]
    [InlineData("+7")]
    [InlineData("u+x")]
    [InlineData("00700")]
    public void Other_text_is_not_a_mode(string text)
    {
        Assert.Null(Modes.TryParse(text));
        Assert.Throws<FormatException>(() => Modes.Parse(text));
    }

    [Theory]
    [InlineData(Modes.OwnerBits, "700")]
    [InlineData(Modes.OwnerReadWrite, "600")]
    [InlineData(Modes.OwnerReadExecute, "500")]
    [InlineData(Modes.GroupBits, "70")]
    [InlineData(Modes.OthersBits, "7")]
    [InlineData(Modes.GroupAndOthers, "77")]
    [InlineData(Modes.GroupAndOthersRead, "44")]
    [InlineData(Modes.GroupAndOthersWrite, "22")]
    [InlineData(Modes.AllRead, "444")]
    [InlineData(Modes.AllWrite, "222")]
    [InlineData(Modes.AllExecute, "111")]
    [InlineData(Modes.Permissions, "777")]
    [InlineData(Modes.PermissionsAndSticky, "1777")]
    [InlineData(Modes.SetGroupId, "2000")]
    [InlineData(Modes.SetUserId, "4000")]
    [InlineData(Modes.AllButType, "7777")]
    [InlineData(Modes.PipeType, "10000")]
    [InlineData(Modes.CharacterDeviceType, "20000")]
    [InlineData(Modes.DirectoryType, "40000")]
    [InlineData(Modes.BlockDeviceType, "60000")]
    [InlineData(Modes.FileType, "100000")]
    [InlineData(Modes.LinkType, "120000")]
    [InlineData(Modes.SocketType, "140000")]
    [InlineData(Modes.TypeBits, "170000")]
    public void Masks_have_the_values_that_Linux_uses(uint mask, string octal) =>
        Assert.Equal(octal, Convert.ToString(mask, 8));
}
