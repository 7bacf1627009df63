using Eos.Tests.Support.Files;

namespace Eos.Tests.Simulation;

public class OpenFilesSimulation
{
    [Fact]
    public void Every_copy_of_every_file_has_what_was_answered_whatever_fails()
    {
        var commits = 0;
        var services = new HashSet<string>();
        string[] usual = ["repair", "fsck", "scan", "drain", "groupdrain", "clone", "converter", "lru"];
        HashSet<string> all = [.. usual, "balancer", "groupbalancer", "geobalancer"];
        // some services have work in few stories, and each change of the product tells other ones
        for (var seed = 1ul; seed <= 30 || (seed <= 200 && !services.IsSupersetOf(all)); seed++)
        {
            var film = OpenFilesFilm.Show(seed);
            commits += seed <= 30 ? film.Model.Commits : 0;
            services.UnionWith(film.World.Work.Select(kind => kind.Split(' ')[0]));
        }

        Assert.InRange(commits, 300, int.MaxValue);
        Assert.Superset(all, services);
    }

    [Fact]
    public void A_seed_tells_the_same_story_again()
    {
        for (var seed = 1ul; seed <= 4; seed++)
            Assert.Equal(OpenFilesFilm.Show(seed).World.Story, OpenFilesFilm.Show(seed).World.Story);
    }
}
