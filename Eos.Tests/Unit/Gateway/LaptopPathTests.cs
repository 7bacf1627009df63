using Eos.Host.Http;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Gateway;

public sealed class LaptopPathTests
{
    [Theory]
    [InlineData("", "", false)]
    [InlineData("/home/a/f", "/home/a/f", false)]
    [InlineData("/home/Private files", "/home", true)]
    [InlineData("/home/a/Private files/b/f", "/home/a/b/f", true)]
    [InlineData("/home/Private files/Private files/f", "/home/Private files/f", true)]
    [InlineData("/home/Private files (conflicted copy ann 2027-01-09 120000)/f", "/home/f", true)]
    [InlineData("/home/Private files 2/f", "/home/Private files 2/f", false)]
    [InlineData("/teams/Private files/f", "/teams/Private files/f", false)]
    [InlineData("/teams/lab/Private files/f", "/teams/lab/f", true)]
    [InlineData("/shared/ann/Private files/f", "/shared/ann/Private files/f", false)]
    [InlineData("/shared/ann/p/Private files/f", "/shared/ann/p/f", true)]
    public void Only_the_first_such_folder_inside_an_item_is_virtual(string path, string stored, bool isPrivate) =>
        Assert.Equal((stored, isPrivate), (new LaptopPath(path).Stored, new LaptopPath(path).IsPrivate));

    [Fact]
    public void A_path_is_a_variant_of_its_stored_name() => Seeds.ForAll(200, random =>
        {
            string[] items = ["/home", "/teams/lab", "/shared/ann/p"];
            string[] names = ["a", "ü", LaptopPath.PrivateFolder];
            var item = items[random.Next(items.Length)];
            var path = new LaptopPath($"{item}/{string.Join('/', random.GetItems(names, random.Next(1, 5)))}/f");

            Assert.Contains(path, LaptopPath.VariantsOf(path.Stored));
            Assert.Equal(item, path.Item.Value);
        });
}
