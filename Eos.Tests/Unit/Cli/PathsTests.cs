using Eos.Cli;
using Eos.Cli.Copying;

namespace Eos.Tests.Unit.Cli;

public class PathsTests
{
    [Theory]
    [InlineData("/eos/dev", "x", "/eos/dev/x")]
    [InlineData("/eos/dev", "../a/./b//c/", "/eos/a/b/c")]
    [InlineData("/eos", "/../../x", "/x")]
    [InlineData("/", ".", "/")]
    public void Paths_are_resolved_against_the_working_directory(string cwd, string typed, string expected) =>
        Assert.Equal(expected, RemotePath.Resolve(cwd, typed));

    [Theory]
    [InlineData("/", "/", "")]
    [InlineData("/eos", "/", "eos")]
    [InlineData("/eos/dev/", "/eos", "dev")]
    public void A_path_is_split_into_parent_and_name(string path, string parent, string name) =>
        Assert.Equal((parent, name), (RemotePath.Parent(path), RemotePath.Name(path)));

    [Theory]
    [InlineData("*.txt", "a.txt", true)]
    [InlineData("*.txt", "a.txt2", false)]
    [InlineData("*", ".hidden", false)]
    [InlineData(".*", ".hidden", true)]
    [InlineData("a?c", "abc", true)]
    [InlineData("[a-c]x[!0-9]", "bxy", true)]
    [InlineData("[a-c]x[!0-9]", "bx1", false)]
    [InlineData("[]]", "]", true)]
    [InlineData("a[", "a[", true)]
    [InlineData("\\*", "*", true)]
    [InlineData("\\*", "x", false)]
    [InlineData("*a*b*", "xxaxxbxx", true)]
    public void Patterns_match_names_as_in_a_shell(string pattern, string name, bool fits) =>
        Assert.Equal(fits, Glob.IsMatch(pattern, name));

    [Theory]
    [InlineData("/eos/dev/x", 1, "/eos/dev/x", false)]
    [InlineData("/eos/dev/", 1, "/eos/dev", true)]
    [InlineData("/eosx", 2, "/eosx", false)]
    [InlineData("file:/eos/x", 2, "/eos/x", false)]
    [InlineData("root://host:1094//eos/dev/x", 1, "/eos/dev/x", false)]
    [InlineData("dir/", 2, "dir", true)]
    [InlineData("-", 3, "-", false)]
    public void Copy_operands_are_classified_as_remote_local_or_standard_stream(
        string typed,
        int kind,
        string path,
        bool inTheLarge
    ) => Assert.Equal(new TransferPath((TransferPathKind)kind, path, inTheLarge), TransferPath.Parse(typed));

    [Fact]
    public void Query_parameters_after_a_path_are_parsed_as_options()
    {
        var place = TransferPath.Parse("/eos/dev/a?b/c?eos.layout.nstripes=3&eos.space=a%20b");
        Assert.Equal(
            ("/eos/dev/a?b/c", "3", "a b"),
            (place.Path, place.Query["eos.layout.nstripes"], place.Query["eos.space"])
        );
        Assert.Equal(
            ("/eos/dev/x/y", "s"),
            (
                TransferPath.Parse("/eos/dev/x/?eos.space=s").Below("y").Path,
                TransferPath.Parse("/eos/dev/x/?eos.space=s").Below("y").Query["eos.space"]
            )
        );
        Assert.Equal("/eos/dev/real", TransferPath.Parse("/eos/dev/other?eos.lfn=/eos/dev/real").Path);
        Assert.Equal("/eos/dev/real", TransferPath.Parse("root://host//real?eos.prefix=/eos/dev").Path);
        Assert.True(TransferPath.Parse("/eos/dev/?eos.space=s").HasTrailingSlash);
    }

    [Theory]
    [InlineData("/eos/dev/x?foo=bar", "/eos/dev/x")]
    [InlineData("/eos/dev/x?cks.value=1&foo=a/b?c", "/eos/dev/x")]
    [InlineData("/eos/dev/x?foo=bar&", "/eos/dev/x")]
    [InlineData("/eos/dev/why?", "/eos/dev/why?")]
    [InlineData("/eos/dev/why?not", "/eos/dev/why?not")]
    [InlineData("/eos/dev/1?2=3", "/eos/dev/1?2=3")]
    [InlineData("/eos/dev/a?b=c/d?e", "/eos/dev/a")]
    [InlineData("/eos/dev/o?eos.lfn=/eos/dev/a?b=c", "/eos/dev/a?b=c")]
    public void Query_parameters_are_not_part_of_the_file_name(string typed, string path) =>
        Assert.Equal(path, TransferPath.Parse(typed).Path);
}
