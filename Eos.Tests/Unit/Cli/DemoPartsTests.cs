using Eos.Program;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Cli;

/// <summary>Tests the files and output of <c>eos demo</c>.</summary>
public sealed class DemoPartsTests
{
    [Theory]
    [InlineData(true, "*.cs")]
    [InlineData(false, "*.dll")]
    public void The_demo_uses_a_bounded_number_of_small_files_and_one_large_file(bool hasCheckout, string pattern)
    {
        using var folder = new TemporaryFolder();

        var files = DemoFiles.CopyTo(folder.Path, hasCheckout ? RepositoryFile.Path(".") : null);

        Assert.InRange(files.SmallCount, 50, 100);
        Assert.Equal(
            files.SmallCount,
            Directory.GetFiles(folder.Of("small"), pattern, SearchOption.AllDirectories).Length
        );
        Assert.InRange(new FileInfo(folder.Of(files.Large)).Length, 4 << 20, 32 << 20);
    }

    [Fact]
    public void Long_lines_are_wrapped_and_the_temporary_folder_is_left_out()
    {
        var text = new StringWriter();
        var name = new string('x', 120);

        new DemoOutput(text, "/tmp/demo").Print($"copy /tmp/demo/files {name}\n");

        Assert.Equal($"   copy files\n     {name[..95]}\n     {name[95..]}\n", text.ToString());
    }
}
