"""Threads parse HCL side by side."""

from concurrent.futures import ThreadPoolExecutor

from interlock.core.hcl.parser import parse_hcl, read_node_text


def test_each_thread_gets_the_tree_of_its_own_text():
    texts = [f'name_{number} = ["a", {{ b = 1 }}]\n' * 1000 for number in range(16)]
    with ThreadPoolExecutor(4) as pool:
        roots = list(pool.map(parse_hcl, texts))
    assert [read_node_text(root) for root in roots] == texts
